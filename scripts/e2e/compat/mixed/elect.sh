# There is one leader at a time. The other version sees the leader, asks it to resign, and takes over.
"$A" elect run /e --id a -- "${busy[@]}" a & leader=$!
await '[ -s a.began ]'
prints a "$B" elect who /e
exits 75 "$B" elect run /e --try -- true
"$B" elect run /e --id b -- "${busy[@]}" b &
"$B" elect resign /e --id a
wait "$leader"
await '[ -s b.began ]'
prints b "$A" elect who /e
[ "$(cat b.began)" -gt "$(cat a.began)" ]

# Candidates of both versions lead in the order of their arrival, and each is listed once.
"$A" elect run /e --id c -- "${busy[@]}" c & frozen=$!
await '"$B" lock ls /e | grep -qw ^c'
"$B" elect run /e --id d -- "${busy[@]}" d &
await '"$A" lock ls /e | grep -qw ^d'
prints $'b\nc\nd' eval '"$A" lock ls /e | cut -f 1'
prints $'b\nc\nd' eval '"$B" lock ls /e | cut -f 1'
touch b.go
await '[ -s c.began ]'
[ ! -e d.began ]

# The other version replaces a leader that does not respond, however many znodes that leader has.
kill -STOP "$frozen"
status=0
"$B" elect resign /e --now -w 0 || status=$?
next=$("$B" elect who /e) || status=$?
kill -CONT "$frozen"
prints '0 d' echo "$status" "$next"
await '[ -s d.began ]'
