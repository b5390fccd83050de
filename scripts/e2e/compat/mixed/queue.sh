# A worker receives exactly what the other version pushed, in order. A line keeps its newline.

for layout in kazoo kazoo-queue curator qn; do
  printf 'one\ntwo\n' | "$A" queue push "/$layout" --layout "$layout" --lines
  "$A" queue push "/$layout" --layout "$layout" bytes
  prints 3 "$B" queue len "/$layout" --layout "$layout"
  "$B" queue work "/$layout" --layout "$layout" --until-empty -- "${record[@]}"
  prints "one\$|"$'\n'"two\$|"$'\n'"bytes|" cat got
  rm got
done

# IDs, priorities and delays.
"$A" queue push /q once --id job
"$B" queue push /q twice --id job
"$A" queue push /q urgent --priority 1
"$A" queue push /later hidden --delay 1h
exits 75 "$B" queue pop /later -w 200ms
echo delayed | "$A" queue push /q --lines --delay 100ms
"$B" queue work /q --until-empty -- "${record[@]}"
prints $'urgent|\nonce|\n'"delayed\$|" cat got
rm got

# The ticket of a killed push blocks neither version.
"$A" create /q/pushing/ticket-2001-01-01-KILLED
"$B" queue push /q after
prints after "$A" queue pop /q

# A push whose reply was lost detects that it was applied, while the other version pushes and pops.
"$A" queue push /lost first
zooctl proxy --log trace --fault 'lose-reply create /**/lost/entries/* once' -- "$A" queue push /lost second & pusher=$!
await 'grep -qs lose-reply trace'
"$B" queue push /lost third
prints first "$B" queue pop /lost
wait "$pusher"
prints 2 "$B" queue len /lost

# Each version respects the other's claims. A retried dead letter keeps its content.
"$A" queue push /claimed item
"$A" queue work /claimed --until-empty -- "${busy[@]}" a &
await '[ -s a.began ]'
exits 75 "$B" queue pop /claimed -w 200ms
echo dead | "$A" queue push /d --lines
"$B" queue work /d --tries 1 --until-empty -- false || true
"$A" queue dead /d --retry
"$B" queue work /d --until-empty -- "${record[@]}"
prints "dead\$|" cat got

# Idle consumers of both versions share one wait queue, and each gets an item.
"$A" queue push /idle first
prints first "$B" queue pop /idle
consumers=()
for program in "$A" "$B" "$A" "$B" "$B"; do
  "$program" queue pop /idle -w 90s >/dev/null & consumers+=($!)
  await '[ "$(zooctl ls /idle/idle 2>/dev/null | wc -l)" = "${#consumers[@]}" ]'
done
seq 5 | "$A" queue push /idle --lines
for consumer in "${consumers[@]}"; do wait "$consumer"; done
prints 0 "$B" queue len /idle
