# What the scripts of this folder share. $A and $B are two programs: a release and today's, in either order.
set -eEuo pipefail
trap 'echo "${BASH_SOURCE[0]}:$LINENO failed: $BASH_COMMAND" >&2' ERR
trap 'touch ended; for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done; wait' EXIT

# since COMMIT holds if the release is that one or a later one.
since() { [[ $RELEASES == *$1* ]]; }

# prints TEXT CMD… wants the status 0, and TEXT on stdout.
prints() {
  local got
  got=$("${@:2}")
  [ "$got" = "$1" ] && return
  printf '%s\nprinted:\n%s\nwant:\n%s\n' "${*:2}" "$got" "$1" >&2
  exit 1
}

# exits STATUS CMD…
exits() {
  local got=0
  "${@:2}" || got=$?
  [ "$got" = "$1" ] && return
  echo "${*:2}: status $got, want $1" >&2
  exit 1
}

# await CONDITION evaluates it until it holds.
await() {
  local limit=$((SECONDS + 90))
  until eval "$1"; do
    [ "$SECONDS" -lt "$limit" ] || { echo "never held: $1" >&2; exit 1; }
    sleep 0.05
  done
}

# "${busy[@]}" NAME is a job that writes its fence to NAME.began, and runs until NAME.go exists or SIGTERM comes.
busy=(sh -c 'trap "exit 0" TERM; echo "${ZOOCTL_FENCE:-0}" >"$0.began"; until [ -e "$0.go" ] || [ -e ended ]; do sleep 0.05; done')

# "${record[@]}" is a job that adds its stdin to the file got, with a | after it and a $ for each newline.
record=(sh -c 'echo "$(tr "\n" "$")|" >>got')
