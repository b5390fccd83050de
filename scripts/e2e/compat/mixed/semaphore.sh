# Each version counts the other's permits.
"$A" semaphore run /s --permits 2 -- "${busy[@]}" a &
"$B" semaphore run /s --permits 2 -- "${busy[@]}" b &
await '[ -s a.began ] && [ -s b.began ]'
exits 75 "$B" semaphore run /s --permits 2 --try -- true
"$B" semaphore run /s --permits 2 -- test -e a.go & waiter=$!
await '[ "$("$A" semaphore ls /s | grep -cE "holds|waits")" = 3 ]'
touch a.go
wait "$waiter"

# Each version respects a permit that is not tied to a process.
"$A" semaphore take /taken --id web1 --permits 1
exits 75 "$B" semaphore run /taken --permits 1 --try -- true
"$B" semaphore give /taken --id web1
"$A" semaphore take /taken --id web2 --try
exits 75 "$B" semaphore take /taken --id web3 --try
