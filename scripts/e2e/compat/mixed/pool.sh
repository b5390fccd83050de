# One version's dispatcher assigns tasks to the other's worker, which receives the submitted payloads.

"$A" pool init /p --tries 2
"$A" pool submit /p second --id second --tags b --priority 1 --after "$("$B" pool submit /p first --tags b)"
echo third | "$A" pool submit /p --lines --tags b --after second
"$A" pool worker /p --name a -- sh -c 'echo "$ZOOCTL_TRY" >>tries; exit 3' & a=$!
"$B" pool worker /p --name b --tags b --may-lead=false -- "${record[@]}" & b=$!
"$A" pool wait /p -w 90s
prints $'first|\nsecond|\n'"third\$|" cat got
"$A" pool drain /p b
wait "$b"

# Each version understands the other's settings, results and requests.
"$B" pool submit /p bad --id bad
exits 1 "$B" pool wait /p bad -w 90s
prints $'1\n2' cat tries
prints $'bad\tdead\t3\t2' eval '{ "$B" pool wait /p bad || true; } | cut -f 1-4'
"$A" pool submit /p never --id never --tags none
"$B" pool cancel /p never
exits 1 "$A" pool wait /p never -w 90s
"$B" pool drain /p a
wait "$a"

# One version's worker returns its reserved task when the other's dispatcher has an urgent one.
seq 6 | "$A" pool submit /u --lines --tags b >/dev/null
"$A" pool worker /u --name a -- false & a=$!
"$B" pool worker /u --name b --tags b --may-lead=false -- sh -c 'echo "$ZOOCTL_TASK" >>order; until [ -e go ] || [ -e ended ]; do sleep 0.05; done' & b=$!
await '[ -s order ]'
"$B" pool submit /u x --id urgent --tags b --priority 0
await 'zooctl pool ls /u --state ready | grep ^urgent'
touch go
"$A" pool wait /u -w 90s
"$A" pool drain /u
wait "$a" "$b"
prints 7 eval 'sort -u order | wc -l'
prints 7 eval 'wc -l <order'
prints urgent sed -n 2p order

# A worker with blocked output advertises no slots, and the other version's dispatcher moves its tasks.
mkfifo log
exec 7<>log
seq 4 | "$A" pool submit /blocked --lines --tags b >/dev/null
"$A" pool worker /blocked -- false & a=$!
"$B" pool worker /blocked --tags b --may-lead=false --limit 1s -- sh -c 'seq 100000 >&2' 2>log 7<&- & b=$!
await 'zooctl pool status /blocked -o json | grep -Eq "\"slots\": ?0"'
"$A" pool status /blocked
"$A" pool worker /blocked --tags b -- true & healthy=$!
"$A" pool wait /blocked -w 90s
kill -9 "$b"
kill "$a" "$healthy"

# A task that one version's dispatcher assigns as the other's worker begins to drain does not wait for the long task.
# The script plays the dispatcher's late write.
"$A" pool submit /deploy x --id long --tags b
"$A" pool worker /deploy --name a -- false & a=$!
"$B" pool worker /deploy --name b -j 2 --tags b --may-lead=false -- "${busy[@]}" long & b=$!
await '[ -s long.began ]'
exits 75 "$A" pool drain /deploy b -w 1s
"$A" pool submit /deploy x --id late --tags b
given=/deploy/given/$(zooctl ls /deploy/given | grep '^b\.')
zooctl mv /deploy/waiting/late "$given/late"
"$A" pool worker /deploy --name new --tags b --may-lead=false -- true & new=$!
"$A" pool wait /deploy late -w 90s
touch long.go
wait "$b"
"$A" pool wait /deploy -w 90s
kill "$a" "$new"

# One version's dispatcher continues with the dependencies that the other's has left.
"$A" pool submit /join x --id slow --tags b
"$A" pool submit /join x --id fast
"$A" pool submit /join x --id join --after slow,fast
"$A" pool worker /join --name a -- true & a=$!
"$B" pool wait /join fast -w 90s
"$B" pool drain /join a
wait "$a"
"$B" pool worker /join --tags b --until-empty -- true
"$A" pool wait /join join -w 90s

# Each version reads and retries a task that one version has cancelled while the other was running it.
"$A" pool submit /cancel input --id hung
"$A" pool worker /cancel --until-empty -- sh -c 'echo output; echo >hung; exec sleep 90' & a=$!
await '[ -s hung ]'
"$B" pool cancel /cancel hung
wait "$a"
exits 1 "$B" pool wait /cancel
"$B" pool submit /cancel --again
"$B" pool worker /cancel --until-empty -- grep -qx input
"$A" pool wait /cancel
