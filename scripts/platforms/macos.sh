#!/usr/bin/env bash
# Builds and tests, on Linux, the source files that a Mac compiles. Run it in the root of the repository.
#
#   macos.sh build FILE      build zooctl as FILE
#   macos.sh test ARG…       scripts/ci/gotest ARG…, with a TMPDIR like a Mac's and without Linux's own programs
#   macos.sh overlay         print the name of the file for 'go … -overlay'
#
# It needs only Go and modifies no source files. The first build recompiles the standard library.
#
# It compiles the files that 'GOOS=darwin go list' selects, including tests. In those files runtime.GOOS is
# "darwin" and /proc does not exist, so there is no subreaper, parent-death signal or pidfd.
#
# It emulates these macOS behaviours, taken from the sources of Go and of Apple's kernel (XNU):
#   poll  poll(2) ignores a descriptor with no events asked for, and does not report the end of a named pipe.
#         It refuses /dev/tty.
#   bind  With SO_REUSEADDR, 127.0.0.1:P can be bound while another socket listens on 0.0.0.0:P, and the other
#         way round. Linux allows that only if the other socket has SO_REUSEPORT, so a test must set that.
#         Of 127.0.0.0/8 only 127.0.0.1 can be bound.
# It also always emulates the following:
#   - Connections to a port that is bound but not listening get no answer.
#   - fstat(2) on a pipe returns the number of unread bytes while the pipe has a reader.
#   - Go does not poll named pipes, so Close and deadlines do not interrupt their reads and writes.
#   - A Unix socket path is limited to 103 bytes.
#   - WaitStatus.Stopped is false for SIGSTOP.
#   - unix.Kill fails with EPERM for a process group that contains only zombies.
#   - os.ReadDir fails on /dev/fd.
#   - If the child joins a process group, ForkExec uses fork instead of vfork, so other goroutines keep running.
#   - A server has already stopped when the call that sends SIGSTOP returns.
# MACOS_STANDIN_WITHOUT=poll,bind disables those two at run time, to find out which causes a failure.
# Supervisors, servers and test scripts do not inherit that variable.
#
# Set MACOS_STANDIN_BASH to the path of bash 3.2 to make the tests use it as bash and sh.
#
# It does not emulate terminals, signals, kqueue, the file system (case, F_FULLFSYNC) or BSD tool flags. Code that
# uses a darwin-only API needs a rule in 'translate' below.
set -euo pipefail
cache=${MACOS_STANDIN_CACHE:-$PWD/.cache/macos-standin}
parts=$PWD/scripts/platforms/testdata
module=$(go list -m)
goroot=$(go env GOROOT)

die() { echo "macos.sh: $*" >&2; exit 2; }

# files SYSTEM lists the Go files of the repository that SYSTEM compiles.
files() {
  GOOS=$1 CGO_ENABLED=0 go list -e -find -f '{{$d := .Dir}}{{range .GoFiles}}{{$d}}/{{.}}
{{end}}{{range .TestGoFiles}}{{$d}}/{{.}}
{{end}}{{range .XTestGoFiles}}{{$d}}/{{.}}
{{end}}' ./... | grep . | LC_ALL=C sort
}

# The calls that testdata/standin.go imitates.
imitated='unix\.(Poll|Fstat|Bind|Kill|SysctlKinfoProcSlice)\(|return p\.Signal\(syscall\.SIGSTOP\)'

# translate FILE prints FILE rewritten to compile on Linux. It preserves line numbers.
translate() {
  local calls=
  if grep -qE "$imitated" "$1"; then
    calls="s#unix\\.\\(Poll\\|Fstat\\|Bind\\|Kill\\|SysctlKinfoProcSlice\\)(#standin.\\1(#g; s#^package [a-z_]*\$#&; import \"$module/internal/standin\"#"
  fi
  sed -e "$calls" -e 's#^//go:build .*#//go:build linux#' \
    -e 's#runtime\.GOOS#"darwin"#g' \
    -e 's#Files: *selectScripts(t, files)#Files: notLinux(t, selectScripts(t, files))#' \
    -e 's#\b\([A-Za-z.]*[sS]tatus\)\.Stopped()#(& \&\& \1.StopSignal() != 19)#g' \
    -e 's#return p\.Signal(syscall\.SIGSTOP)#return standin.Stop(p)#' \
    -e 's#os\.ReadDir("/dev/fd")#os.ReadDir("/dev/null")#' \
    -e 's#"/proc\([/"]\)#"/no-proc\1#g' \
    -e 's#unix\.TIOCGETA\b#unix.TCGETS#; s#unix\.TIOCSETAW\b#unix.TCSETSW#; s#unix\.TIOCSETA\b#unix.TCSETS#' \
    -e 's#= 0x4004667f#= 0x541b#' \
    -e 's#GetsockoptXucred(fd, unix.SOL_LOCAL, unix.LOCAL_PEERCRED)#GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)#' "$1"
  if grep -q 'runtime\.GOOS' "$1"; then echo 'var _ = runtime.GOOS'; fi
}

# put NAME prints an overlay entry that replaces the file NAME with stdin. drop NAME hides the file.
put() {
  local copy=$cache/files/${1//\//%}
  cat >"$copy.$$" && mv "$copy.$$" "$copy"
  printf '"%s": "%s",\n' "$1" "$copy"
}
drop() { printf '"%s": "",\n' "$1"; }

# change NAME SCRIPT patches a standard library file with sed. It fails if SCRIPT changes nothing.
change() {
  ! sed "$2" "$goroot/src/$1" | cmp -s - "$goroot/src/$1" || die "$1 of $(go env GOVERSION) is not as expected"
  sed "$2" "$goroot/src/$1" | put "$goroot/src/$1"
}

project() {
  local file
  files linux >"$cache/linux.$$"
  files darwin >"$cache/darwin.$$"
  LC_ALL=C comm -23 "$cache/linux.$$" "$cache/darwin.$$" | while read -r file; do drop "$file"; done
  LC_ALL=C comm -13 "$cache/linux.$$" "$cache/darwin.$$" | while read -r file; do
    translate "$file" | put "${file%/*}/$(sed 's/_darwin\(_test\)\?\.go$/_standin\1.go/' <<<"${file##*/}")"
  done
  LC_ALL=C comm -12 "$cache/linux.$$" "$cache/darwin.$$" | xargs -d '\n' grep -lE 'runtime\.GOOS|"/proc[/"]|ReadDir\("/dev/fd|tatus\.Stopped\(|selectScripts\(t, files|'"$imitated" |
    grep -v /testproc/testproc.go | # only Apple's ps can list environments, so tests read them in /proc
    while read -r file; do translate "$file" | put "$file"; done
  rm "$cache/linux.$$" "$cache/darwin.$$"

  put "$PWD/scripts/scripttest/standin.go" <"$parts/scripttest.go"
  put "$PWD/internal/standin/standin.go" <"$parts/standin.go"
}

library() {
  change os/file_unix.go '/^func newFile(/,/^}/s/runtime\.GOOS/"darwin"/g'
  change syscall/syscall_linux.go '/^func (sa \*SockaddrUnix) sockaddr/,/^}/s/if n > len(sa.raw.Path) {/if n > 103 {/'
  change syscall/syscall_unix.go '/^func Bind(/,/^}/s/return bind(fd, ptr, n)/return standinBind(fd, sa, ptr, n)/'
  change syscall/exec_linux.go 's/^\(\tif sys.Cloneflags&CLONE_NEWUSER == 0 .*\) {$/\1 \&\& sys.Pgid == 0 {/'
  put "$goroot/src/syscall/standin_linux.go" <"$parts/syscall.go"
}

overlay() {
  mkdir -p "$cache/files"
  { project; library; } >"$cache/entries.$$"
  { echo '{"Replace": {'; sed '$s/,$//' "$cache/entries.$$"; echo '}}'; } >"$cache/overlay.$$"
  mv "$cache/overlay.$$" "$cache/overlay.json"
  rm "$cache/entries.$$"
  # Tests that call 'go build' inherit this.
  GOFLAGS="$(go env GOFLAGS) -trimpath -overlay=$cache/overlay.json"
  export CGO_ENABLED=0 GOFLAGS
}

[ -d cmd/zooctl ] || die "run it in the root of the repository"
case ${1:-} in
overlay) overlay && echo "$cache/overlay.json" ;;
build)
  overlay
  go build -o "${2:?name the file to build}" ./cmd/zooctl
  ;;
test)
  overlay
  # On macOS, TMPDIR is /var/folders/xx/(30 characters)/T/, 49 bytes, and /var links to /private/var.
  top=$(mktemp -d /tmp/m.XXXXXX)
  trap 'rm -rf "$top"' EXIT
  mkdir -p "$top/private/var/zyxvpxvq6csfxvn_n00000000000/T"
  ln -s private/var "$top/var"
  mkdir "$top/bin"
  find /usr/bin /usr/sbin -maxdepth 1 ! -type d -exec ln -sf -t "$top/bin" {} +
  (cd "$top/bin" && rm -f setsid flock timeout unshare nsenter prlimit taskset chrt runuser setpriv tac shuf nproc \
    pidof getent ip ss strace keyctl systemctl systemd-*)
  for shell in ${MACOS_STANDIN_BASH:+bash sh}; do ln -sf "$MACOS_STANDIN_BASH" "$top/bin/$shell"; done
  PATH=$top/bin:$goroot/bin TMPDIR=$top/var/zyxvpxvq6csfxvn_n00000000000/T/ scripts/ci/gotest -vet=off "${@:2}"
  ;;
*) die "usage: build FILE | test ARG… | overlay" ;;
esac
