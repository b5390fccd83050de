package runner_test

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// The test runs itself in a time namespace that looks as if the machine had slept for an hour.
func TestLeaseClocksCountSystemSleep(t *testing.T) {
	t.Parallel()

	const envSlept = "RUNNER_TEST_SLEPT"
	if os.Getenv(envSlept) != "" {
		var awake unix.Timespec
		require.NoError(t, unix.ClockGettime(unix.CLOCK_MONOTONIC, &awake))
		want := time.Duration(awake.Nano()) + time.Hour
		assert.GreaterOrEqual(t, ops.MonotonicNow(), want, "the client's clock")
		assert.GreaterOrEqual(t, watchdog.Now(), want, "the watchdog's clock")
		return
	}

	afterSleep := func(argv ...string) ([]byte, error) {
		cmd := exec.Command("unshare", append([]string{"--map-root-user", "--time", "--boottime", "3600", "--fork"}, argv...)...)
		cmd.Env = append(os.Environ(), envSlept+"=1")
		return cmd.CombinedOutput()
	}
	if out, err := afterSleep("true"); err != nil {
		t.Skipf("cannot create a time namespace: %v: %s", err, out)
	}

	out, err := afterSleep(must.Get(os.Executable())(t), "-test.run=^"+t.Name()+"$")
	assert.NoError(t, err, "test in the time namespace:\n%s", out)
}
