# Assertions for the checks that run in the guest.
same() { [ "$2" = "$3" ] || { echo "$1: got '$2', want '$3'" && false; }; }
has_lines() { [ -e "$1" ] && [ "$(wc -l <"$1")" = "$2" ]; }
shows() { "${@:2}" | grep -q "$1"; }
await() {
  local deadline=$((SECONDS + 60))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "timed out waiting for: $*" && return 1; }
    sleep 0.5
  done
}
