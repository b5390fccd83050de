# A release's workers share a queue and a pool with paused workers of this version. $A's workers start first, so either
# version gets to be the dispatcher.

joined() { [ "$(zooctl ls "$1/workers" 2>/dev/null | wc -l)" = "$2" ]; }

# start PROGRAM starts a worker for the queue and one for the pool. A release's jobs succeed at their third attempt.
workers=()
start() {
  local options=() job='[ "$ZOOCTL_TRY" -ge 3 ] && echo >>old.runs'
  if [ "$1" = zooctl ]; then
    options=(--every 50ms --health '[ -e repaired ]')
    job='echo >>new.runs'
  fi

  "$1" queue work /q --pause 10ms "${options[@]}" -- sh -c "$job" & workers+=($!)
  "$1" pool worker /p "${options[@]}" -- sh -c "$job" & workers+=($!)
  await 'joined /q $((${#workers[@]} / 2)) && joined /p $((${#workers[@]} / 2))'
}

# add_work adds four items and four tasks, and waits until they are finished.
add_work() {
  seq 4 | "$A" queue push /q --lines
  seq 4 | "$A" pool submit /p --lines >/dev/null
  "$B" pool wait /p -w 90s >/dev/null
  await '[ -z "$(zooctl ls /q/entries)" ]'
}

touch old.runs new.runs
zooctl create -p /q/entries
"$A" pool init /p
start "$A"
start "$B"

# No retry waits for a paused worker.
add_work
prints 8 eval 'wc -l <old.runs'
prints 0 eval 'wc -l <new.runs'

# After the repair, both versions finish the work, and each item succeeds once.
touch repaired
await '! zooctl status / | grep failing >/dev/null'
add_work
prints 16 eval 'cat old.runs new.runs | wc -l'
[ -s new.runs ]
