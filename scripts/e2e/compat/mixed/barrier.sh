# A barrier or latch created by one version blocks the other until it opens.
"$A" barrier set /gate
exits 75 "$B" barrier wait /gate -w 0
"$B" barrier clear /gate
"$A" barrier wait /gate -w 0

"$A" latch create /latch 2
"$A" latch hit /latch --id first
"$B" latch hit /latch --id first
exits 75 "$B" latch wait /latch -w 0
"$B" latch hit /latch --id second
"$A" latch wait /latch -w 0

# Both versions enter and leave a double barrier together, for several rounds.
for round in 1 2; do
  "$A" barrier enter /meet -n 2 -w 90s & other=$!
  "$B" barrier enter /meet -n 2 -w 90s
  wait "$other"
done
"$A" barrier run /both -n 2 -w 90s -- touch a.done & other=$!
"$B" barrier run /both -n 2 -w 90s -- touch b.done
[ -e a.done ]
wait "$other"
[ -e b.done ]

# The count of halting members in the ready znode does not fail a round in which only one member halts.
"$A" barrier run /partly -n 2 -w 90s --halt -- true & other=$!
"$B" barrier run /partly -n 2 -w 90s -- true
wait "$other"

# A large halting round reaches the same verdict in both versions, whichever version finishes last.
for ending in succeeds crashes; do
  members=()
  for i in {1..7}; do
    "$A" barrier run "/$ending" -n 8 -w 90s --halt -- touch "$ending.$i.done" & members+=($!)
  done
  "$B" barrier run "/$ending" -n 8 -w 90s --halt -- "${busy[@]}" "$ending" & last=$!
  await '[ -s "$ending.began" ] && [ "$(find . -name "$ending.*.done" | wc -l)" = 7 ]'
  if [ "$ending" = succeeds ]; then
    touch "$ending.go"
    for member in "${members[@]}" "$last"; do wait "$member"; done
  else
    kill -9 "$last"
    for member in "${members[@]}"; do exits 1 wait "$member"; done
  fi
done
