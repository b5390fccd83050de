#!/usr/bin/env bash
# Fills $HOME with everything that zooctl stores: a stopped cluster, a server's data directory with a snapshot,
# recipes in both, watch state files, a mirror, exports, unfinished moves, the undo journal, a doctor baseline,
# contexts and the shell history. record.sh runs this script with a release's executable. read.sh reads the data.
set -euo pipefail
cd "$HOME"
unset "${!ZOOCTL_@}" # keep the commands away from the user's own ensembles

mkdir -p .config/zooctl
cat >.config/zooctl/config.yaml <<'END'
contexts:
  dev: {servers: [127.0.0.1:1], chroot: /app, session_timeout: 10s}
  prod: {servers: [127.0.0.1:1, 127.0.0.1:2], protected: true, auth: [digest:env:PASSWORD]}
END

# kill_a_push QUEUE kills a push after it has written its ticket and before it writes its items.
kill_a_push() {
  zooctl proxy --log trace --fault "lose-request create $1/entries/*" -- sh -c '
    zooctl queue push "$0" never &
    until grep -q lose-request trace; do sleep 0.05; done
    kill -KILL $!' "$1"
  rm trace
}

# invite_workers QUEUE pushes a burst for idle workers. Their tickets remain in the version of taken/.
invite_workers() {
  local workers=()
  zooctl queue push "$1" --lines </dev/null
  for _ in 1 2 3 4; do
    zooctl queue work "$1" -- true &
    workers+=($!)
  done
  until [ "$(zooctl ls "$1/idle" 2>/dev/null | wc -l)" = 4 ]; do sleep 0.05; done

  seq 8 | zooctl queue push "$1" --lines
  until [ -z "$(zooctl ls "$1/entries")" ]; do sleep 0.05; done
  kill "${workers[@]}"
  wait "${workers[@]}" || true
  [[ $(zooctl stat "$1/taken" -o json) != *'"version":0,'* ]] # otherwise no ticket was drawn
  seq 9 10 | zooctl queue push "$1" --lines
}

# prune_a_dependency leaves a task that waits for two others. Only the task's own record shows that one has succeeded.
prune_a_dependency() {
  zooctl pool submit "$1" slow --id slow --tags late
  zooctl pool submit "$1" fast --id fast
  zooctl pool submit "$1" join --id join --after slow,fast
  zooctl pool worker "$1" --name worker -- true & worker=$!
  zooctl pool wait "$1" fast
  zooctl pool drain "$1"
  wait "$worker"
  zooctl rm "$1/done/fast"
}

recipes() {
  printf 'one\ntwo\nthree\n' | zooctl queue push /queues/kazoo --lines
  for layout in kazoo-queue curator qn; do
    printf 'one\ntwo\n' | zooctl queue push "/queues/$layout" --lines --layout "$layout"
  done
  zooctl queue push /queues/dead bad
  zooctl queue work /queues/dead --tries 1 --until-empty -- false || true
  zooctl pool init /pool --tries 1 --keep 100
  zooctl pool submit /pool "done"
  zooctl pool submit /pool fails
  zooctl pool worker /pool --name worker -- sh -c 'read -r task; echo "$task"; test "$task" = done' & worker=$!
  zooctl pool wait /pool || true
  zooctl pool drain /pool
  wait "$worker"
  zooctl pool submit /pool waits
  for format in text int32 int64; do zooctl counter add "/counters/$format" 41 --format "$format"; done
  zooctl counter next /counters/next
  zooctl latch create /latch 2
  zooctl latch hit /latch --id first
  zooctl barrier set /barrier
  zooctl lock run /lock -- true
  zooctl lock run /once --once -- true
  zooctl lock run /once-per --once-per 36500d -- true
  zooctl lock run /once-failed --once -- false || true
  printf 'one line\n$(another)\n' | zooctl queue push /queues/lines --lines
  zooctl queue push /queues/lines 'no line'
  zooctl lock run /once-a /once-b --once -- true
  zooctl lock run /once-tried --once-per 36500d -- false || true
  echo dead | zooctl queue push /queues/marks --lines
  zooctl queue work /queues/marks --tries 1 --until-empty -- false || true
  echo delayed | zooctl queue push /queues/marks --lines --delay 1ms
  zooctl semaphore take /taken --id web1 --permits 1
  zooctl lock run /history --history 3 -- true
  zooctl lock run /history --history 3 -- sh -c 'exit 4' || true
  zooctl lock run /named --id web1 --history 3 -- true
  zooctl lock run /named-once --id web1 --once -- true
  zooctl lock run /named-failed --id web1 --once-per 36500d -- false || true
  zooctl lock run /once-cut --once-per 36500d --grace 100ms -- sh -c 'tail -f /dev/null &' || true
  zooctl lock run /kept -- zooctl set /kept 'set under its lock'
  zooctl queue push /queues/tickets before
  kill_a_push /queues/tickets
  zooctl queue push /queues/empty --lines </dev/null
  invite_workers /queues/invited
  prune_a_dependency /dependencies
  zooctl semaphore run /semaphore --permits 2 -- true
  zooctl create -p /znodes/text 'größer'
  printf '\0\377' | zooctl create /znodes/bytes -
  zooctl create -s /znodes/sequence-
  zooctl create '/znodes/with space' ''
  zooctl set /znodes/text 'größer als vorher'
}

# interrupt_move NAME RULE starts moving /moves/NAME and makes it fail. The small buffer forces several transactions.
# The source then changes, so the move can only be finished with the help of its record.
interrupt_move() {
  local child
  for child in a b c d e f; do zooctl create -p "/moves/$1/$child" "$(printf '%300s' "$child")"; done
  zooctl proxy --quiet --fault "$2" -- zooctl mv "/moves/$1" "/moves/$1-moved" --maxbuffer 2k && exit 1
  zooctl exists "/moves/$1-moved/a"
  zooctl set "/moves/$1/a" changed
}

trees() {
  zooctl create -p /tree/json '{"replicas":3}'
  zooctl create /tree/json/below 007
  printf 'two\r\n  lines \n' | zooctl create /tree/lines -
  printf '\0\377' | zooctl create /tree/bytes -
  zooctl create '/tree/100% größer: a?' null
  zooctl create /tree/.hidden ''
  zooctl create /tree/guarded yes --acl world:anyone:cdra
  for file in tree.yaml tree.jsonl tree.yaml.zst tree.jsonl.zst; do zooctl export /tree "$file" --stable; done
  zooctl export /tree no-acl.yaml --no-acl
  zooctl cp /tree folder
  zooctl export /queues/lines queue.jsonl.gz

  zooctl create /faults
  zooctl create /faults/open secret
  head -c 110000 /dev/zero | zooctl create /faults/large -
  zooctl doctor /faults -o json >baseline.json || test $? = 1

  # These journal entries change only ACLs. One is for an ephemeral znode, and undo itself writes another.
  zooctl create /acl-only value
  printf 'create -e /ephemeral\nacl set /ephemeral world:anyone:ra\n' | zooctl shell
  zooctl acl set /acl-only world:anyone:rwa
  zooctl undo

  # This entry has the sequence counter of a parent whose only child is ephemeral.
  printf 'create -p -e -s /counted/member-\nrm -r /counted\n' | zooctl shell

  # Each command adds an entry to the undo journal. Keep them last, because read.sh undoes the newest entries.
  for name in removed changed moved undone; do zooctl cp /tree "/$name"; done
  zooctl rm -r /undone
  zooctl undo
  zooctl rm -r /removed
  zooctl acl set -r /changed/json world:anyone:cra
  VISUAL='sed -i s/two/three/' zooctl edit /changed/lines
  zooctl mv /moved /moved-away
  zooctl import tree.yaml /imported

  zooctl context add added -z 127.0.0.1:24181/tree --session-timeout 10 --auth digest:env:IDENTITY --maxbuffer 2m --read-only
}

# marked_exports writes copies that record a chroot, a mixed state, and open znodes below a restricted one.
marked_exports() {
  local writer
  zooctl create -p /rooted/app/key value
  zooctl -z 127.0.0.1:24181/rooted export /app rooted.yaml
  zooctl -z 127.0.0.1:24181/rooted cp /app rooted-folder

  zooctl create /private secret --acl ip:127.0.0.1:cdrwa
  zooctl create /private/inherited secret
  zooctl create /private/open public --acl world:anyone:cdrwa
  zooctl export /private private.yaml
  zooctl cp /private private-folder
  zooctl export /private/open open.yaml
  zooctl cp /private/open open-folder/
  zooctl rm -r /private

  # Without a watch, a slow export finds no consistent state beside a writer.
  zooctl create -p /busy/key value
  while [ ! -e quiet ] && zooctl set /busy/key value; do :; done & writer=$!
  zooctl proxy --quiet --fault 'error Unimplemented addWatch' --fault 'delay 200ms' -- zooctl export /busy mixed.jsonl || true
  touch quiet
  wait "$writer"
  rm quiet
  grep -q '"mixed":true' mixed.jsonl
}

# lose_mirrored_data leaves two mirrors of a lost ensemble. Only the second one has recorded the loss.
lose_mirrored_data() {
  zooctl cluster up lost -n 1 --ports 24181
  zooctl create -p /lost/file value
  zooctl mirror /lost before-loss --once
  cp -R before-loss after-loss
  zooctl cluster down lost
  zooctl cluster up lost -n 1 --ports 24181
  zooctl mirror /lost after-loss & mirror=$!
  until grep -q /data-lost after-loss/.zooctl-files; do sleep 0.05; done
  kill "$mirror"
  wait "$mirror" || true
  zooctl cluster down lost
}

# single_writes fills a separate undo journal with one entry for each quota of single writes.
single_writes() (
  export XDG_STATE_HOME=$HOME/single-writes ZOOCTL_SERVERS=127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183
  for name in typed scripted undone; do zooctl create -p "/single/$name" before; done
  script -qec 'zooctl set /single/typed after' /dev/null >/dev/null
  zooctl set /single/scripted ''
  script -qec 'zooctl set /single/undone after' /dev/null >/dev/null
  zooctl undo
)

# typed_write adds an undo entry that records its terminal and the name of its ensemble.
typed_write() {
  zooctl context add recorded -z 127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183
  zooctl --context recorded create /typed before
  script -qec 'zooctl --context recorded set /typed after' /dev/null >/dev/null
}

lose_mirrored_data
zooctl cluster up kept -n 3 --ports 24181,24182,24183
recipes
interrupt_move copying 'error NoAuth create /moves/copying-moved/f'
interrupt_move deleting 'error NoAuth delete /moves/deleting/a'
trees
XDG_STATE_HOME=$HOME/discarded ZOOCTL_SERVERS=127.0.0.1:24181 marked_exports
rm -r discarded # read.sh selects the entries of the main undo journal by their numbers
single_writes
XDG_STATE_HOME=$HOME/typed typed_write
ZOOCTL_CONTEXT=dev zooctl cluster env kept # some releases record the overridden variable in the cluster's directory
zooctl watch -r /znodes --values --state watched --for 1ms
zooctl mirror /znodes mirrored --once
printf 'get /znodes/text\nls /\nexit\n' | script -qec 'zooctl shell' /dev/null >/dev/null
zooctl cluster down kept --keep-data

zooctl cluster up seeded -n 1 --ports 24184 --seed tree.yaml
zooctl create /after-seed value
zooctl cluster down seeded --keep-data

zooctl cluster up seeded-private -n 1 --ports 24184 --seed private.yaml
zooctl create /after-seed value
zooctl cluster down seeded-private --keep-data

printf 'dataDir=server\nclientPort=0\nsnapCount=20\n' >zoo.cfg
zooctl server --config zoo.cfg >address & server=$!
until [ -s address ]; do sleep 0.05; done
ZOOCTL_SERVERS=$(cat address)
export ZOOCTL_SERVERS
recipes
for n in {1..30}; do echo "create -p /many/$n $n"; done | zooctl shell
kill "$server"
wait "$server"
rm address
