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
