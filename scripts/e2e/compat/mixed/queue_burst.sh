# A burst for idle workers of both versions leaves no item waiting, and runs none twice.
"$A" queue push /q first
prints first "$B" queue pop /q

idle=0
for program in "$A" "$A" "$A" "$B" "$B" "$B"; do
  "$program" queue work /q -- sh -c 'read -r item; echo "$item" >>ran; until [ -e go ] || [ -e ended ]; do sleep 0.05; done' &
  idle=$((idle + 1))
  await '[ "$(zooctl ls /q/idle 2>/dev/null | wc -l)" = "$idle" ]'
done

# Each worker gets an item although no job ends.
touch ran
seq 10 | "$A" queue push /q --lines
await '[ "$(wc -l <ran)" = 6 ]'

# The workers return to the wait queue in any order before the second burst.
touch go
await '[ "$(zooctl queue len /q)" = 0 ] && [ "$(zooctl ls /q/idle | wc -l)" = 6 ]'
seq 11 20 | "$B" queue push /q --lines
await '[ "$(zooctl ls /q/entries | wc -l)" = 0 ]'
prints "$(seq 20)" sort -n ran
