#!/usr/bin/env bash
# Runs Windows executables built with Go under Wine 8 on Debian 12. To install Wine, run
# 'scripts/ci/install.sh wine'.
#
#   wine.sh prepare                  make the Wine prefix; 'run' and 'test' do it when it is missing
#   wine.sh run PROGRAM.exe ARG…     run a program; also for 'go test -exec "wine.sh run"'
#   wine.sh test ARG…                scripts/ci/gotest ARG…, for Windows
#   wine.sh stop                     end all programs of this prefix
#
# The prefix is $WINEPREFIX, or .cache/wine in the repository. Programs are built as for a release, and
# testdata/wine.c supplies the functions that Wine 8 lacks. Programs share this machine's network and see its
# files as drive Z:. Wine passes its stderr to every process that it starts, so 'cluster up 2>&1 | cat' blocks
# until the cluster is down.
set -euo pipefail
self=$(realpath "$0")
export WINEPREFIX=${WINEPREFIX:-$(realpath -m "${self%/*}/../../.cache/wine")}
export WINEDEBUG=${WINEDEBUG:--all} WINEARCH=win64
export WINEDLLOVERRIDES='mscoree=;mshtml=;winemenubuilder.exe=' # no .NET, no browser, no desktop entries
export LC_ALL=C.UTF-8                                           # preserves non-ASCII arguments and file names
export TMPDIR=/tmp                                              # Debian's Wine looks for its server there
unset DISPLAY WAYLAND_DISPLAY
source=${self%/*}/testdata/wine.c
library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll

prepare() {
  [ "$library" -nt "$source" ] && return
  mkdir -p "$WINEPREFIX"
  (
    flock 9 # 'go test' starts several programs at once
    [ "$library" -nt "$source" ] && exit
    if [ ! -e "$library" ]; then
      wine wineboot --init 9>&-
      wine winecfg -v win10 9>&- # Wine 8 claims to be Windows 7, which Go does not support
      wineserver --wait 9>&-
    fi
    x86_64-w64-mingw32-gcc -O1 -Wall -shared -nostdlib -e DllMain -o "$library.new" "$source" -ladvapi32 -lkernel32 -lntdll
    mv "$library.new" "$library"
  ) 9>"$WINEPREFIX/lock" </dev/null >&2
}

# Start Wine's services separately. Otherwise they would inherit the first program's output and keep its pipe open
# after it exits. They stop after a minute without programs. All programs wait for wineserver, so it gets a higher
# priority when run as root.
start_services() (
  flock 9
  if nice -n -10 wineserver --persistent=60 9>&-; then wine cmd /c exit 9>&-; fi
) 9>"$WINEPREFIX/lock" </dev/null >/dev/null 2>&1

case ${1:-} in
prepare) prepare ;;
run)
  prepare
  start_services
  # Disable ASLR. Once in a few thousand starts, it puts the heap at an address that Wine needs.
  if setarch -R true 2>/dev/null; then exec setarch -R wine "${@:2}"; fi
  exec wine "${@:2}"
  ;;
test)
  prepare
  GOOS=windows GOARCH=amd64 CGO_ENABLED=0 exec "${self%/*}/../ci/gotest" "-exec='$self' run" "${@:2}"
  ;;
stop) wineserver --kill || true ;;
*) echo "usage: wine.sh prepare | run PROGRAM.exe ARG… | test ARG… | stop" >&2 && exit 2 ;;
esac
