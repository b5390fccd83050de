#!/usr/bin/env bash
# Runs a test binary for 'go test -exec', and fails if it reads a file of the repository that is missing from its log
# of inputs: check-inputs.sh PROGRAM ARG…. After an edit of such a file, 'make test' would report a stale result.
#
# The tests run in a copy of the repository, where access times show what they and their child processes have read.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
tmp=$(realpath "$(mktemp -d)")
trap 'rm -rf "$tmp"' EXIT
copy=$tmp/repository

mkdir "$copy"
git -C "$root" ls-files -z --cached --others --exclude-standard |
  tar -c -C "$root" --ignore-failed-read --null -T - | tar -x -C "$copy"
# Every test binary runs 'go env', which reads go.mod. A change of that file that matters also changes the binary.
find "$copy" -type f ! -path "$copy/go.mod" >"$tmp/paths"
ln -s "$root/.git" "$root/.cache" "$copy"

(cd "$copy" && xargs -d '\n' touch -a -d @0 go.mod <"$tmp/paths")
cat "$copy/go.mod" >/dev/null
if [ "$(stat -c %X "$copy/go.mod")" = 0 ]; then
  echo "$tmp does not record access times; set TMPDIR to a file system without noatime" >&2
  exit 1
fi

cd "$copy${PWD#"$root"}"
"$root/scripts/ci/run-test.sh" --cache=none "$@"

# logged PATTERN prints the absolute names of the inputs whose kind matches PATTERN.
log=${1%/*}/testlog.txt
logged() { sed -nE "s/^($1) (.)/\\2/p" "$log" | sort -u | xargs -r -d '\n' realpath -q -m -s -- || true; }
xargs -d '\n' stat -c '%X %n' <"$tmp/paths" | sed -n 's/^[1-9][0-9]* //p' >"$tmp/read"
logged open >"$tmp/opened"
logged 'open|stat' >"$tmp/known"

# A test that opens a directory depends on all of its entries.
unknown=$(awk '
  { parent = $0; sub(/\/[^\/]*$/, "", parent) }
  FILENAME ~ /opened$/ { opened[$0] }
  FILENAME ~ /known$/ { known[$0] }
  FILENAME ~ /read$/ && !($0 in known) && !(parent in opened)' "$tmp"/{opened,known,read})
if [ -n "$unknown" ]; then
  echo "the tests read these files, but do not declare them with testinput.Files:" >&2
  sed -n "1,30s#^$copy/*#  ./#p" <<<"$unknown" >&2
  exit 1
fi
