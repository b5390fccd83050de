#!/usr/bin/env bash
# Runs tests on Apache ZooKeeper:
#
#   apache.sh VERSION                 all tests except those that call testkind.SlowOnApache
#   apache.sh VERSION sample          the tests that every change must pass
#   apache.sh VERSION slow [FOLDER…]  the tests that call testkind.SlowOnApache
#
# VERSION is 3.8, 3.9 or 3.10.
set -euo pipefail
cd "$(dirname "$0")/../.."
usage() { echo "usage: $0 3.8|3.9|3.10 [sample | slow [FOLDER…]]" >&2; exit 64; }
case ${1:-} in
  3.8) ;; # the distribution's package
  3.9 | 3.10) export ZOOKEEPER_HOME=$PWD/.cache/zookeeper-$1 ZOOCTL_TEST_DIST=$PWD/.cache/zookeeper-$1 ;;
  *) usage ;;
esac
selection=${2:-}
[[ $selection =~ ^(sample|slow)?$ ]] || usage
export ZOOCTL_TEST_ENGINE=apache ZOOCTL_TEST_APACHE=required
export DIFFER_SEQUENCES=${DIFFER_SEQUENCES:-200}
# Test servers run for only seconds, so less JIT optimization saves CPU time.
export JAVA_TOOL_OPTIONS='-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=4 -XX:+UseSerialGC -Xmn16m -XX:-UsePerfData'

# A class data sharing archive halves the startup time of a server. The leader below writes the archive when it stops;
# the other servers are killed. A JVM with different jars ignores the archive. -Xlog keeps its complaints out of
# stdout, which the tests read.
archive=$PWD/.cache/classes-$1.jsa
mkdir -p .cache
rm -f "$archive"
JAVA_TOOL_OPTIONS+=" -XX:ArchiveClassesAtExit='$archive'" go run ./cmd/zooctl cluster run --engine apache -n 3 -- \
  sh -ec 'zooctl create /a; zooctl lock run /a -- true; zooctl cluster stop leader; zooctl cluster kill all' >/dev/null ||
  rm -f "$archive" # the tests will report the cause more clearly
JAVA_TOOL_OPTIONS+=" -XX:SharedArchiveFile='$archive' -Xlog:disable"
status=0

if [ "$selection" = slow ]; then
  tests=$(scripts/ci/find-tests.sh 'testkind[.]SlowOnApache[(]' "${@:3}")
  while read -r package name; do
    ZOOCTL_TEST_RESTARTS=required scripts/ci/gotest -count=1 -parallel 1 -v -run "^$name\$" "$package" </dev/null || status=1
  done <<<"$tests"
  exit "$status"
fi

# These packages have the most used commands, and the comparisons of the embedded servers with Apache ZooKeeper.
commands=(./cmd/internal/{coord,zkcli,znode})
libraries=(./localcluster ./scripts/e2e/peers ./scripts/differ)
if [ "$selection" = sample ]; then
  tests=$(scripts/ci/find-tests.sh 'testkind[.]ApacheJars[(]')
  mapfile -t packages < <(cut -d' ' -f1 <<<"$tests" | sort -u)
  single=(-p 2 -parallel 2 -run "^($(cut -d' ' -f2 <<<"$tests" | paste -sd'|' -))\$" "${packages[@]}")
else
  commands+=(./cmd ./cmd/internal/{cluster,cluster/internal/control,e2e,e2e/safeguards,repl,work})
  libraries+=(./recipes/... ./ops/... ./internal/{ops,recipes,wire}/... ./scripts/examples)
  single=(-run '^TestScript$' ./cmd/internal/{admin,browse}) # their other tests run on embedded servers
fi

gotest=(scripts/ci/gotest -short -count=1 -timeout 30m)
(
  "${gotest[@]}" -p 2 -parallel 2 "${commands[@]}" || status=1
  "${gotest[@]}" "${single[@]}" || status=1
  exit "$status"
) & background=$!
# Tests that run one after the other share an ensemble. Each parallel test would start its own JVMs.
"${gotest[@]}" -parallel 1 -p $((1 + 2 * $(getconf _NPROCESSORS_ONLN))) "${libraries[@]}" || status=1
wait "$background" || status=1
exit "$status"
