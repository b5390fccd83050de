package wrappers

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Just below the process limit, a check's shell can start but cannot fork. That must not cost a healthy job its
// leadership. Once there is room again, a failing check must.
func TestLeaderIsNotCheckedNearTheProcessLimit(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()

	// Without watchdogs, the user's number of threads is steady.
	f.run(fmt.Sprintf(`cp zooctl copy; mkdir -m 777 state; user=%d
		as_user="setpriv --reuid $user --regid $user --clear-groups"
		$as_user prlimit --nproc=100 bash -c 'exec -a zooctl ./copy elect run $P --no-guard --every 300ms \
			--health "timeout 5 test ! -e sick && : > state/passed" -- sleep 600' 2> stderr &
		until [ -e state/passed ]; do kill -0 $!; sleep 0.1; done

		threads=$(ls /proc/$!/task | wc -l)
		$as_user prlimit --pid $! --nproc=$((threads + 3)):
		until [ -s stderr ]; do sleep 0.1; done
		cp stderr near-limit

		touch sick
		$as_user prlimit --pid $! --nproc=100: || true
		wait $! || echo $? > code`, 500_000_000+os.Getpid()))

	assert.Contains(t, f.read("near-limit"), "is not being checked, and keeps running", "stderr near the limit")
	assert.Contains(t, f.read("stderr"), "3 health checks in a row failed: the check exited with code 1;", "stderr")
	assert.Contains(t, f.read("code"), "79", "exit code")
}
