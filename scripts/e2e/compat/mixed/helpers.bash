# Functions for the scripts in this directory. $A and $B are the last release and the current build, in either order.
set -eEuo pipefail
trap 'echo "${BASH_SOURCE[0]}:$LINENO failed: $BASH_COMMAND" >&2' ERR
trap 'touch ended; for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done; wait' EXIT

# prints TEXT CMD… asserts that CMD succeeds and prints TEXT.
prints() {
  local got
  got=$("${@:2}")
  [ "$got" = "$1" ] && return
  printf '%s\nprinted:\n%s\nwant:\n%s\n' "${*:2}" "$got" "$1" >&2
  exit 1
}

# exits CODE CMD… asserts that CMD exits with CODE.
exits() {
  local got=0
  "${@:2}" || got=$?
  [ "$got" = "$1" ] && return
  echo "${*:2}: status $got, want $1" >&2
  exit 1
}

# await CONDITION polls until CONDITION is true.
await() {
  local limit=$((SECONDS + 90))
  until eval "$1"; do
    [ "$SECONDS" -lt "$limit" ] || { echo "never held: $1" >&2; exit 1; }
    sleep 0.05
  done
}

# "${busy[@]}" NAME is a job that writes its fencing token to NAME.began. It exits on SIGTERM or when NAME.go exists.
busy=(sh -c 'trap "exit 0" TERM; echo "${ZOOCTL_FENCE:-0}" >"$0.began"; until [ -e "$0.go" ] || [ -e ended ]; do sleep 0.05; done')

# "${record[@]}" is a job that appends its stdin and a "|" to the file "got". Newlines are written as "$".
record=(sh -c 'echo "$(tr "\n" "$")|" >>got')
