//go:build linux || darwin

package coord_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// holdFunctions maps a command, such as "lock hold", to shell code that defines two functions. The function "hold" uses
// the command to acquire a lock or create an ephemeral znode. The function "is_free" succeeds if the lock is free or
// the znode is gone.
var holdFunctions = map[string]string{
	"flock": `hold() { exec 9>"$HOME/lock"; flock 9; }; is_free() { flock -n "$HOME/lock" true; }`,
	"lock hold": `hold() { lock=$(zooctl lock hold $P --pid $$) && eval "$lock"; }
		is_free() { ZOOCTL_LOCKS= zooctl lock run $P --try --quiet -- true; }`,
	"create":     `hold() { zooctl create -e $P --pid $$ >/dev/null; }; is_free() { ! zooctl exists $P; }`,
	"group join": `hold() { zooctl group join $P me --pid $$; }; is_free() { ! zooctl exists $P/me; }`,
}

// helpersFunction defines a shell function that prints the PIDs of the script's background zooctl processes. It
// identifies them by an inherited environment variable.
const helpersFunction = `helpers() {
	for p in $(grep -lszx "MARK=$HOME" /proc/[0-9]*/environ | cut -d/ -f3); do
		if grep -qsz '^ZOOCTL_CHILD=' /proc/$p/environ; then echo $p; fi
	done
}`

func runHoldScript(t *testing.T, servers, script string) string {
	t.Helper()
	home := t.TempDir()
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(self, filepath.Join(home, "zooctl"))
	}
	require.NoError(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", helpersFunction+"\n"+script+"\nexit")
	cmd.Dir, cmd.WaitDelay = home, testwait.Timeout
	cmd.Env = append(cmdtest.Env(home), "ZOOCTL_SERVERS="+servers, "MARK="+home, "PATH="+home+":"+os.Getenv("PATH"), "P=/"+strings.ReplaceAll(t.Name(), "/", "-"))

	out, err := cmd.CombinedOutput()
	assert.NoError(t, err, "running the script: %s", out)

	// Wait for the background processes, which outlive the script. Their health checks could otherwise write to the
	// temporary directory while it is being removed.
	testwait.Until(t, "the script's background processes have exited", func() bool { return len(testproc.WithEnvironment("MARK="+home+"\x00")) == 0 })
	return string(out)
}

// 'create -e --pid' leaves a background process to keep the session alive. If that process kept the pipe of a command
// substitution open, the calling script would wait forever.
func TestBackgroundProcessClosesInheritedFileDescriptors(t *testing.T) {
	t.Parallel()
	const script = `ulimit -n 400; echo "$(zooctl create -e $P --pid $$ 300>&1 >/dev/null)done"`
	assert.Equal(t, "done\n", runHoldScript(t, clustertest.Start(t, 1), script), "output of the script")
}

// zooctl can leave a background process that holds a lock or ephemeral znode for a script. That process must survive
// signals such as SIGHUP, and must not keep the script's pipes or working directory open.
func TestBackgroundProcessKeepsItsLockDespiteSignals(t *testing.T) {
	testkind.Slow(t)
	testkind.Linux(t, "flock(1) and /proc")
	testkind.SkipIfShort(t)
	testkind.Program(t, "flock")
	t.Parallel()
	servers := clustertest.Start(t, 3)
	const script = `
		mkdir disk; cd disk
		exec 3> >(cd /; sort); sorter=$!
		TMPDIR=$HOME/missing hold || exit
		cd ..
		printf '%s\n' b a >&3; exec 3>&-; wait $sorter
		for p in $(helpers); do readlink /proc/$p/cwd; done | grep disk
		for signal in TERM HUP INT QUIT; do
			for p in $(helpers | sort -rn); do kill -$signal $p 2>&-; done # signal the oldest process last, so that timing does not matter
		done
		sleep 0.5 # give the processes time to handle the signals
		is_free || echo held`

	for name, hold := range holdFunctions {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			assert.Equal(t, "a\nb\nheld\n", runHoldScript(t, servers, hold+script), "output of the script")
		})
	}
}

// "zooctl create -e" and "zooctl group join" can leave a background process that keeps an ephemeral znode alive.
// Terminating that process must delete the znode.
func TestTerminatingOwnerProcessDeletesEphemeralZnode(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)

	for _, name := range []string{"create", "group join"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := holdFunctions[name] + `
				hold || exit
				kill $(pgrep -f "^zooctl .*--pid=$$ ")
				until is_free && [ -z "$(helpers)" ]; do sleep 0.05; done; echo free`
			assert.Equal(t, "free\n", runHoldScript(t, servers, script), "output of the script")
		})
	}
}

// "zooctl lock hold" leaves a background process that holds the lock. SIGTERM alone must not make that process release
// the lock. If "zooctl lock release" cannot write its request, it only sends SIGTERM and calls flock on the process's
// lock file, so that combination must release the lock.
func TestSIGTERMAloneDoesNotReleaseBackgroundLock(t *testing.T) {
	testkind.Slow(t)
	testkind.Linux(t, "flock(1) and /proc")
	testkind.SkipIfShort(t)
	testkind.Program(t, "flock")
	t.Parallel()
	servers := clustertest.Start(t, 3)

	for name, release := range map[string]string{
		"with a request":    `zooctl lock release >/dev/null`,
		"without a request": `{ kill $holder; flock -s 4; } 4<"$ZOOCTL_HOLD"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := holdFunctions["lock hold"] + `
				TMPDIR=. hold || exit
				holder=$(helpers)
				kill $holder; zooctl lock check && echo held
				` + release + `
				is_free && [ ! -e "$ZOOCTL_HOLD" ] && echo free`
			assert.Equal(t, "held\nfree\n", runHoldScript(t, servers, script), "output of the script")
		})
	}
}

// "zooctl group join --pid" leaves a background process running. That process must resolve the file names in --auth and
// --health relative to the caller's working directory.
func TestGroupJoinFindsFilesRelativeToCallersDirectory(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	got := runHoldScript(t, clustertest.Start(t, 3), `
		echo me:mine >secret; touch healthy
		zooctl proxy --quiet --fault "expire create $P/plain once" -- \
			sh -c 'zooctl group join $P plain --auth digest:@secret --pid $$ 2>/dev/null && zooctl exists $P/plain && echo rejoined'
		zooctl group join $P checked --health 'echo >>healthy' --every 10ms --pid $$
		until [ "$(wc -l <healthy)" -ge 3 ]; do sleep 0.02; done; echo checked`)
	assert.Equal(t, "rejoined\nchecked\n", got, "output of the script")
}
