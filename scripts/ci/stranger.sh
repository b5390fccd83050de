#!/usr/bin/env bash
# Runs the README's first commands in an environment that differs from CI's: an unprivileged user, the newest Go
# release, no .git, a path with a space, another locale and time zone, umask 077, and zooctl's variables exported.
# Go's caches start empty, unless STRANGER_CACHE names a directory in which to keep them.
set -euo pipefail
cd "$(dirname "$0")/../.."
dir=$(mktemp -d /tmp/stranger.XXXXXX)

# The user may be unable to reach the directory that count.sh reads, so the test results are copied there at the end.
finish() {
  if [ -n "${ZOOCTL_TEST_RECORDS:-}" ]; then find "$dir/records" -name 'results.*' -exec cp {} "$ZOOCTL_TEST_RECORDS" \;; fi
  rm -rf "$dir"
}
trap finish EXIT

cache=${STRANGER_CACHE:-$dir/cache}
mkdir -p "$dir"/{home,records,"my clone"} "$cache"
git ls-files -z | tar -c --null -T - | tar -x -C "$dir/my clone"
localedef -i de_DE -f UTF-8 "$dir/de_DE.UTF-8"
chown -R nobody: "$dir" "$cache"
settings=(
  PATH="$dir/bin:$(go env GOROOT)/bin:/usr/bin:/bin" HOME="$dir/home" USER=nobody TERM=xterm
  GOTOOLCHAIN="go$(go list -m -f '{{.Version}}' go@latest)" GOPROXY="$(go env GOPROXY)" GOSUMDB="$(go env GOSUMDB)"
  GOCACHE="$cache/build" GOPATH="$cache/go" GOBIN="$dir/bin" ZOOCTL_TEST_RECORDS="${ZOOCTL_TEST_RECORDS:+$dir/records}"
  LOCPATH="$dir" LANG=de_DE.UTF-8 LANGUAGE=de TZ=Asia/Kolkata NO_COLOR=1 EDITOR=false PAGER=false CDPATH=.:/usr
  ZOOCTL_SERVERS=127.0.0.1:1 ZOOCTL_CLUSTER=dev ZOOCTL_CONTEXT=prod ZOOCTL_OUTPUT=json ZOOCTL_SESSION_TIMEOUT=20s
)
cd "$dir/my clone"
umask 077

fail() { echo "$*" >&2; exit 1; }
as_stranger() { setpriv --reuid=nobody --regid=nogroup --clear-groups env -i "${settings[@]}" "$@"; }
from_readme() {
  grep -qxF "$1" README.md || fail "README.md does not contain '$1'"
  as_stranger sh -c "$1"
}
# The go command keeps its counters in .config/go.
user_files() { find . "$dir/home" -path '*/.config/go' -prune -o -type f -printf '%p %T@\n' | sort; }
check_demo() {
  local out
  out=$(printf '%s\n' 'lock run /l -- echo locked' 'barrier run /b 1 -- echo passed' | "$@")
  [[ $out == *locked*passed* ]] || fail "the demo printed '$out', want 'locked' and 'passed'"
}

as_stranger go version
check_demo from_readme 'make build && ./zooctl demo'
before=$(user_files)
from_readme 'make test'
diff <(echo "$before") <(user_files) || fail "'make test' changed these files, want no changes"
from_readme 'make install'
check_demo as_stranger zooctl demo
