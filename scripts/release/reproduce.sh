#!/usr/bin/env bash
# Builds the release twice, with different directories, umasks and time zones, and compares the checksums.
# Both builds use the same Go, JDK and build cache.
set -euo pipefail
cd "$(dirname "$0")"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
./build.sh "$tmp/first"
mkdir "$tmp/elsewhere"
(umask 077 && TMPDIR=$tmp/elsewhere TZ=Asia/Tokyo ./build.sh "$tmp/second")
diff "$tmp"/{first,second}/checksums.txt
diff -r "$tmp"/{first,second}/image
echo "both builds have the same $(wc -l <"$tmp/first/checksums.txt") checksums, and the same image"
