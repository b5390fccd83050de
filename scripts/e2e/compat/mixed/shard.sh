# Both versions assign keys in the same way, so each key gets exactly one owner.
mkdir owners
own='trap "rm -r owners/$ZOOCTL_KEY; exit" TERM
mkdir "owners/$ZOOCTL_KEY" || { touch overlap; exit 1; }
touch "owners/$ZOOCTL_KEY/$0"
until [ -e ended ]; do sleep 0.05; done'
owned() { find owners -name "$1" -type f 2>/dev/null | wc -l; }

"$A" pool shard /s k1 k2 k3 k4 --name one -- sh -c "$own" one & one=$!
await '[ "$(owned one)" = 4 ]'
"$B" pool shard /s k4 k3 k2 k1 --name two -- sh -c "$own" two &
await '[ "$(owned two)" -gt 0 ] && [ "$(owned one)" -gt 0 ] && [ "$(owned "*")" = 4 ]'
exits 65 "$B" pool shard /s k1 -- true
kill "$one"
await '[ "$(owned two)" = 4 ]'
[ ! -e overlap ]

# A member that has published a failing key still counts as a member with the same keys.
"$A" pool shard /f k1 k2 k3 k4 --name one -- sh -c 'echo >>"crashes.$ZOOCTL_KEY"; exit 1' 2>/dev/null &
await '[ -e crashes.k1 ] && [ "$(wc -l <crashes.k1)" -ge 4 ]'
"$B" pool shard /f k1 k2 k3 k4 --name two -- sh -c 'touch "ran.$ZOOCTL_KEY"' 2>/dev/null &
await 'compgen -G "ran.*" >/dev/null'
"$B" status /f >/dev/null
[ "$(compgen -G "ran.*" | wc -l)" -lt 4 ]
