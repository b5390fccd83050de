#!/usr/bin/env bash
# Prints the data that write.sh left in $HOME, and then continues to work with it. $RELEASES lists the release
# that wrote the data and all earlier releases.
set -uo pipefail
cd "$HOME" || exit
unset "${!ZOOCTL_@}" # keep the commands away from the user's own ensembles
export TZ=UTC

since() { [[ $RELEASES == *$1* ]]; }

# run prints a command, its output and its exit code.
run() {
  echo "\$ $*"
  "$@"
  echo "[$?]"
}

znodes() {
  local paths
  mapfile -t paths < <(zooctl ls -R / | grep -v -e '^/zookeeper' -e '^/faults/large' -e /zooctl_keep__)
  run zooctl get -o json "${paths[@]}"
}

# burst QUEUE pushes items for idle workers, whose tickets continue from the stored ones. It prints the items that ran.
burst() (
  local workers=()
  for _ in 1 2 3 4; do
    zooctl queue work "$1" -- cat &
    workers+=($!)
  done
  until [ "$(zooctl ls "$1/idle" 2>/dev/null | wc -l)" = 4 ]; do sleep 0.05; done

  seq 11 18 | zooctl queue push "$1" --lines
  until [ -z "$(zooctl ls "$1/entries")" ]; do sleep 0.05; done
  kill "${workers[@]}"
  wait "${workers[@]}"
)

sorted() { "$@" | sort; }

recipes() {
  for layout in kazoo kazoo-queue curator qn; do
    run zooctl queue pop "/queues/$layout" --layout "$layout"
    run zooctl queue len "/queues/$layout" --layout "$layout"
  done
  run zooctl queue dead /queues/dead -o json
  run zooctl queue dead /queues/dead --retry
  run zooctl queue pop /queues/dead
  run zooctl pool ls /pool -o json
  zooctl pool worker /pool --name worker -- cat & worker=$!
  run sh -c 'zooctl pool wait /pool | cut -f 2-4'
  zooctl pool drain /pool
  wait "$worker"
  for format in text int32 int64; do run zooctl counter add "/counters/$format" --format "$format"; done
  run zooctl counter next /counters/next
  run zooctl latch wait /latch -w 0
  run zooctl latch hit /latch --id second
  run zooctl latch wait /latch -w 0
  run zooctl barrier wait /barrier -w 0
  run zooctl barrier clear /barrier
  run zooctl lock run /lock --try -- echo locked
  if since 5b216d0; then
    run zooctl lock run /once --once -- echo again
    run zooctl lock run /once-per --once-per 36500d -- echo again
    run zooctl lock run /once-failed --once -- echo again
    run zooctl queue work /queues/lines --until-empty -- sh -c 'cat; echo "|"'
  fi
  if since 44c269e; then
    run zooctl lock run /once-a /once-b --once -- echo again
    run zooctl lock run /once-a --once -- echo another job
    run zooctl lock run /once-tried --once-per 36500d -- echo again
    run zooctl lock run /once-tried --once-per 36500d -- echo a third time
    run zooctl queue dead /queues/marks --retry
    run zooctl queue work /queues/marks --until-empty -- sh -c 'cat; echo "|"'
    run zooctl semaphore run /taken --permits 1 --try -- echo permitted
    run zooctl semaphore give /taken --id web1
    run zooctl semaphore run /taken --permits 1 --try -- echo permitted
  fi
  if since 37b91ebb; then
    run zooctl lock ls /history --history -o json
    run zooctl lock run /history --history 3 -- echo a third run
    run sh -c 'zooctl lock ls /history --history -o json | grep -oE "\"status\":\"[a-z]+\""'
    run zooctl lock run /kept --try -- zooctl get /kept
    run zooctl queue len /queues/tickets
    run zooctl queue push /queues/tickets after
    run zooctl queue work /queues/tickets --until-empty -- sh -c 'cat; echo "|"'
  fi
  if since 5bf8e039; then
    run zooctl lock ls /named --history -o json
    run zooctl lock run /named --history 3 -- echo a second run
    run sh -c 'zooctl lock ls /named --history -o json | grep -oE "\"process\":\"released[^\"]*\""'
    run zooctl lock run /named-once --once -- echo again
    run zooctl lock run /named-failed --once-per 36500d -- echo again
  fi
  if since b90323e4; then run zooctl queue len /queues/empty; fi
  if since 510a6378; then run zooctl queue work /queues/invited --until-empty -- sh -c 'cat; echo "|"'; fi
  if since e130dd73; then run sorted burst /queues/invited; fi
  if since d9039d954; then
    run zooctl pool worker /dependencies --tags late --until-empty -- true
    run sh -c 'zooctl pool wait /dependencies join | cut -f 1-4'
  fi
  if since f83103e87; then run zooctl lock run /once-cut --once-per 36500d -- echo again; fi
  run zooctl semaphore run /semaphore --permits 2 --try -- echo permitted
}

# content prints the values and ACLs of a subtree without relying on the export code.
content() {
  local path
  zooctl ls -R "$1" | while read -r path; do
    echo "$path" "$(zooctl get "$path" | base64)" "$(zooctl acl get "$path")"
  done
}

trees() {
  run zooctl undo ls -o json
  for _ in import mv edit acl rm; do run zooctl undo -o json; done
  for name in removed changed moved; do run content "/$name"; done
  run zooctl exists /moved-away
  run zooctl exists /imported
  if since 5bf8e039; then
    run zooctl undo show 3 -o json
    run zooctl undo 5 -o json
    run zooctl acl get /acl-only
  fi
  if since b90323e4; then
    run zooctl undo 6 -o json
    run zooctl create -s /counted/member-
  fi

  for file in tree.yaml tree.jsonl tree.yaml.zst tree.jsonl.zst no-acl.yaml folder; do
    run zooctl import "$file" "/from-$file" -o json
    run content "/from-$file"
  done
  run zooctl diff @tree.yaml /tree
  run zooctl plan folder /tree --prune

  # Leave out the findings about the servers, which depend on the machine.
  run sh -c 'zooctl doctor /faults | grep /faults | cut -f 2,3'
  zooctl get /faults/large | zooctl create /faults/new -
  run sh -c 'zooctl doctor /faults --baseline baseline.json | grep /faults | cut -f 2,3'

  run zooctl context show added -o json
  IDENTITY=ann:pw run zooctl --context added get /lines
  IDENTITY=ann:pw run zooctl --context added rm /lines
}

marked_exports() {
  local copy
  for copy in rooted.yaml rooted-folder; do
    run zooctl import "$copy" # a copy from below a chroot needs a chroot or a destination
    run zooctl -z "127.0.0.1:24181/rooted" plan "$copy"
    run zooctl import "$copy" "/from-$copy" -o json
  done

  for copy in private.yaml private-folder; do
    run zooctl import "$copy" -o json
    run zooctl acl get /private
    run content /private
    zooctl rm -r /private >/dev/null
  done

  run sh -c 'zooctl import - /from-mixed <mixed.jsonl'
  run zooctl import mixed.jsonl /from-mixed -o json
}

# explicit_acls imports copies that list open ACLs. A record that is added without an ACL inherits its parent's.
explicit_acls() {
  local copy
  sed 's#^end: 3$#path: /private/added\n---\nend: 4#' private.yaml >added.yaml
  run zooctl import added.yaml -o json
  run content /private

  for copy in open.yaml open-folder; do
    zooctl rm /private/open
    run zooctl import "$copy" /private/open -o json
    run zooctl acl get /private/open
  done
  zooctl rm -r /private >/dev/null
}

moves() {
  local name
  for name in copying deleting; do
    run zooctl mv "/moves/$name" "/moves/$name-moved"
    run content "/moves/$name-moved"
  done
  run zooctl ls /moves
  run ls .local/state/zooctl/moves
}

# recorded_source ARG… runs zooctl under another chroot, and prints the recorded servers that its warning names.
recorded_source() {
  zooctl -z 127.0.0.1:24181/elsewhere "$@" 2>&1 >/dev/null | grep -oF "$ZOOCTL_SERVERS"
}

sources() {
  zooctl create -p /elsewhere/znodes/text other >/dev/null
  cp -R mirrored mirrored-copy
  cp watched watched-copy
  run recorded_source mirror /znodes mirrored-copy --once
  run recorded_source watch -r /znodes --values --state watched-copy --count 1
}

lost_mirrors() {
  zooctl cluster up lost -n 1 --ports 24181 >/dev/null || exit
  run zooctl --cluster lost mirror /lost before-loss --once
  for _ in {1..20}; do zooctl --cluster lost create -s /hides-the-loss- >/dev/null; done
  run zooctl --cluster lost mirror /lost after-loss --once
  run grep "" before-loss/file after-loss/file
  zooctl cluster down lost
}

# seeded_cluster NAME SEED checks that a cluster rejects another seed, and accepts its own.
seeded_cluster() {
  run zooctl cluster up "$1" --seed queue.jsonl.gz
  run sh -c "zooctl cluster up $1 --seed $2 >/dev/null"
  run zooctl --cluster "$1" get /after-seed
  zooctl cluster down "$1"
}

single_writes() (
  export XDG_STATE_HOME=$HOME/single-writes
  run zooctl undo ls -o json
  for entry in 4 2 1; do run zooctl undo "$entry" -o json; done
  run content /single
)

# recorded_terminals shows the ensemble names in the undo journal, and the question that a bare undo asks about a
# command from another terminal. Both appear only on a terminal.
recorded_terminals() {
  run sh -c 'script -qec "zooctl undo ls" /dev/null | grep -o "context recorded"'
  run sh -c 'echo n | script -qec "zooctl undo" /dev/null | grep -o "did not run on this terminal"'
  run zooctl undo -o json
  run zooctl get /typed
}

if since 478c3a99; then seeded_cluster seeded tree.yaml; fi
if since f83103e87; then seeded_cluster seeded-private private.yaml; fi
if since b90323e4; then lost_mirrors; fi
run zooctl cluster ls
zooctl cluster up kept >/dev/null || exit
run zooctl cluster env kept
eval "$(zooctl cluster env kept)"
# Some recordings have empty containers, which the cluster deletes within seconds.
for path in /lock /semaphore; do zooctl wait "$path" --gone -w 1m >/dev/null; done
run znodes
if since 5b216d0; then trees; fi
if since 272bd949; then single_writes; fi
if since 9abe8d54; then XDG_STATE_HOME=$HOME/typed recorded_terminals; fi
if since d9039d954; then marked_exports; fi
if since f83103e87; then explicit_acls; fi
if since 44c269e; then
  run zooctl import queue.jsonl.gz /from-queue -o json
  run zooctl queue push /from-queue last
  run zooctl queue work /from-queue --until-empty -- sh -c 'cat; echo "|"'
fi
if since 77963e77; then
  moves
  sources
fi
run zooctl create -s /znodes/sequence-
run sh -c 'zooctl watch -r /znodes --values --state watched --count 1 | cut -f 2-'
run zooctl mirror /znodes mirrored --once
run sh -c 'grep -ar --exclude=".zooctl-*" "" mirrored | sort'
recipes
run cat .local/state/zooctl/history
printf 'history\nexit\n' | script -qec 'zooctl shell' /dev/null >/dev/null
run cat .local/state/zooctl/history
zooctl cluster down kept
unset ZOOCTL_SERVERS

# This server keeps its empty containers, so that they are listed however slow the machine is.
SERVER_JVMFLAGS=-Dznode.container.checkIntervalMs=3600000 zooctl server --config zoo.cfg >address & server=$!
until [ -s address ]; do kill -0 "$server" || exit; sleep 0.05; done
ZOOCTL_SERVERS=$(cat address)
export ZOOCTL_SERVERS
run znodes
recipes
kill "$server"
wait "$server"
rm address
unset ZOOCTL_SERVERS

run zooctl --context dev ls
run zooctl --context prod rm /x
