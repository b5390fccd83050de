# Each version sees the other's members and their data, and respects their IDs.
"$A" group join /g a --data 10.0.0.7:80 -- "${busy[@]}" a & member=$!
"$B" group wait /g -n 1 -w 90s
prints $'a\nb' "$B" group join /g b -- "$A" group ls /g
"$B" group ls /g -l >members
grep -q 10.0.0.7:80 members
exits 75 "$B" group join /g a --unique -- true
touch a.go
wait "$member"
prints '' "$B" group ls /g
