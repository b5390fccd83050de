# A holder excludes the other version, which can list it and ask it to release. The fencing token increases.
"$A" lock run /l -- "${busy[@]}" a &
await '[ -s a.began ]'
exits 75 "$B" lock run /l --try -- true
exits 75 "$B" lock run /l --shared --try -- true
exits 75 "$B" lock run /other /l --try -- true
"$B" lock run /l -- sh -c 'test -e a.go && test "$ZOOCTL_FENCE" -gt "$(cat a.began)"' & waiter=$!
await '[ "$("$A" lock ls /l | wc -l)" = 2 ]'
prints $'holds\nwaits' eval '"$B" lock ls /l | grep -oE "holds|waits"'
touch a.go
wait "$waiter"

"$A" lock run /asked -- sh -c 'echo >asked; until "$0" lock contended || [ -e ended ]; do sleep 0.05; done' "$A" & holder=$!
await '[ -e asked ]'
"$B" lock ask /asked
wait "$holder"

# Readers share the lock and exclude a writer.
"$A" lock run /r --shared -- "${busy[@]}" reader &
await '[ -s reader.began ]'
"$B" lock run /r --shared --try -- true
exits 75 "$B" lock run /r --try -- true

# A job may call a different zooctl version than the one that holds its lock.
"$A" lock run /fenced -- "$B" lock check
"$A" lock run /fenced -- "$B" create --fenced /written

# Both versions append to the same history and read all of it.
"$A" lock run /h --history 2 -- true
exits 4 "$B" lock run /h --history 2 -- sh -c 'exit 4'
prints $'"ok"\n"failed"' eval '"$A" lock ls /h --history -o json | grep -oE "\"(ok|failed)\""'
exits 5 "$A" lock run /h --history 2 -- sh -c 'exit 5'
prints $'"failed"\n"failed"' eval '"$B" lock ls /h --history -o json | grep -oE "\"(ok|failed)\""'

# A value that one version stores in the lock's znode survives when the other takes the lock.
"$A" lock run /kept -- "$A" set /kept value
"$B" lock run /kept --try -- true
prints value "$B" get /kept

# One version checks and releases a lock that the other holds for a script.
lock=$("$A" lock hold /held --pid $$)
eval "$lock"
"$B" lock check
lock=$("$B" lock release)
eval "$lock"
"$A" lock run /held --try -- true
