# Workers mark themselves as suspect or stopping. The marks neither block nor confuse the other version.
marked() { # marked PATH TEXT succeeds if the value of a worker's znode contains TEXT
  local worker
  for worker in $(zooctl ls "$1/workers"); do
    [[ $(zooctl get "$1/workers/$worker") != *$2* ]] || return 0
  done
  return 1
}
joined() { [ "$(zooctl ls "$1/workers" 2>/dev/null | wc -l)" = "$2" ]; }

# No worker waits forever for the turn of a suspect worker.
zooctl create -p /q/entries
"$A" pool init /p --tries 2
workers=()
for program in "$A" "$B" "$B"; do
  "$program" queue work /q --tries 4 --pause 200ms -- false & workers+=($!)
  "$program" pool worker /p -- false & workers+=($!)
  await 'joined /q $((${#workers[@]} / 2)) && joined /p $((${#workers[@]} / 2))'
done
seq 12 | "$A" queue push /q --lines
seq 12 | "$A" pool submit /p --lines >/dev/null
await '[ "$(zooctl ls /q/dead 2>/dev/null | wc -l)" = 12 ]'
exits 1 "$B" pool wait /p -w 90s
"$A" pool status /p
await 'marked /q suspect && marked /p suspect'
for path in /q /p; do prints '' eval '"$A" status $path | sed -n /suspect/p'; done
kill "${workers[@]}"

# The other version works beside a stopping worker.
"$A" queue push /s long
"$A" queue work /s -- "${busy[@]}" a & stopping=$!
await '[ -s a.began ]'
kill "$stopping"
await 'marked /s stopping'
"$B" queue push /s flaky
"$B" queue work /s --pause 10ms --until-empty -- sh -c 'echo >>runs; [ "$(wc -l <runs)" -gt 1 ]' & replacement=$!
await '[ -s runs ]'
touch a.go
wait "$stopping"
wait "$replacement"
prints 2 eval 'wc -l <runs'
