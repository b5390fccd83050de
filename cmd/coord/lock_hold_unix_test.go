//go:build linux || darwin

package coord_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// The ways in which a script holds something for itself. is_free is the view of another process.
var scriptHolds = map[string]string{
	"flock": `hold() { exec 9>"$HOME/lock"; flock 9; }; is_free() { flock -n "$HOME/lock" true; }`,
	"lock hold": `hold() { lock=$(zooctl lock hold $P --pid $$) && eval "$lock"; }
		is_free() { ZOOCTL_LOCKS= zooctl lock run $P --try --quiet -- true; }`,
	"create":     `hold() { zooctl create -e $P --pid $$ >/dev/null; }; is_free() { ! zooctl exists $P; }`,
	"group join": `hold() { zooctl group join $P me --pid $$; }; is_free() { ! zooctl exists $P/me; }`,
}

// helpersFunction prints the processes in the background that work for the script, by a variable that they have inherited.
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
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", helpersFunction+"\n"+script+"\nexit")
	cmd.Dir, cmd.WaitDelay = home, clustertest.Patience
	cmd.Env = append(cmdtest.Env(home), "ZOOCTL_SERVERS="+servers, "MARK="+home, "PATH="+home+":"+os.Getenv("PATH"), "P=/"+strings.ReplaceAll(t.Name(), "/", "-"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%v: %s", err, out)
	}
	// A keeper ends after its script, and a health command may write to home until then.
	clustertest.Until(t, "the end of the script's keepers", func() bool { return len(testproc.WithEnvironment("MARK="+home+"\x00")) == 0 })
	return string(out)
}

// A holder that kept the pipe of $(…) would make its script wait for ever.
func TestHolderClosesHighDescriptors(t *testing.T) {
	t.Parallel()
	const script = `ulimit -n 400; echo "$(zooctl create -e $P --pid $$ 300>&1 >/dev/null)done"`
	if out := runHoldScript(t, clustertest.Start(t, 1), script); out != "done\n" {
		t.Errorf("%q", out)
	}
}

func TestHoldIsAsGoodAsFlock(t *testing.T) {
	testkind.Slow(t)
	testkind.Linux(t, "it compares with flock(1), and finds the keeper in /proc")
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
			for p in $(helpers | sort -rn); do kill -$signal $p 2>&-; done # the oldest last, which is right at any load
		done
		sleep 0.5 # for a holder to act on them
		is_free || echo held`
	for name, hold := range scriptHolds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := runHoldScript(t, servers, hold+script); got != "a\nb\nheld\n" {
				t.Errorf("%q", got)
			}
		})
	}
}

// No command releases what these hold.
func TestKillOfItsHolderEndsAZnodeOrAMember(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	for _, name := range []string{"create", "group join"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := scriptHolds[name] + `
				hold || exit
				kill $(pgrep -f "^zooctl .*--pid=$$ ")
				until is_free && [ -z "$(helpers)" ]; do sleep 0.05; done; echo free`
			if got := runHoldScript(t, servers, script); got != "free\n" {
				t.Errorf("%q", got)
			}
		})
	}
}

// Earlier versions of 'lock release' send SIGTERM, and then wait for the lock on the file.
func TestHoldIsReleasedAfterAStraySignal(t *testing.T) {
	testkind.Slow(t)
	testkind.Linux(t, "it compares with flock(1), and finds the keeper in /proc")
	testkind.SkipIfShort(t)
	testkind.Program(t, "flock")
	t.Parallel()
	servers := clustertest.Start(t, 3)
	for name, release := range map[string]string{
		"today":   `zooctl lock release >/dev/null`,
		"earlier": `{ kill $keeper; flock -s 4; } 4<"$ZOOCTL_HOLD"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := scriptHolds["lock hold"] + `
				TMPDIR=. hold || exit
				keeper=$(helpers)
				kill $keeper; zooctl lock check && echo held
				` + release + `
				is_free && [ ! -e "$ZOOCTL_HOLD" ] && echo free`
			if got := runHoldScript(t, servers, script); got != "held\nfree\n" {
				t.Errorf("%q", got)
			}
		})
	}
}

func TestMemberOfAScriptRejoinsWithRelativeFiles(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	got := runHoldScript(t, clustertest.Start(t, 3), `
		echo me:mine >secret; touch healthy
		zooctl proxy --quiet --fault "expire create $P/plain once" -- \
			sh -c 'zooctl group join $P plain --auth digest:@secret --pid $$ 2>/dev/null && zooctl exists $P/plain && echo rejoined'
		zooctl group join $P checked --health 'echo >>healthy' --every 10ms --pid $$
		until [ "$(wc -l <healthy)" -ge 3 ]; do sleep 0.02; done; echo checked`)
	if got != "rejoined\nchecked\n" {
		t.Errorf("%q", got)
	}
}
