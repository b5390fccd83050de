package coord

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/coord/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

const trapTerm hints.Hint = "zooctl cannot stop the script if the lock is lost, because PID 1 ignores SIGTERM unless it has a handler; begin the script with: trap 'exit 143' TERM"

// heldLock is the JSON output of 'lock hold'.
type heldLock struct {
	Path  string `json:"path"`
	Node  string `json:"node"`
	Fence int64  `json:"fence"`
	File  string `json:"file"` // the local lock file, as listed in ZOOCTL_HOLD
}

// lockHoldFlags holds the flags of 'lock hold'.
type lockHoldFlags struct {
	lock   lockFlags
	script cli.HoldFor
	term   bool
}

func newLockHold(a *cli.App) *cobra.Command {
	var f lockHoldFlags
	f.lock.Layout = recipes.Curator

	cmd := &cobra.Command{
		Use:        "hold PATH --pid PID [-n|--try] [-w TIME]",
		SuggestFor: []string{"acquire", "take"},
		Short:      "Hold a lock for the rest of a script",
		Long: `Acquire a lock in the middle of a script, and hold it until the script exits.

A background process holds the lock until process PID exits for any reason, or until you run 'lock
release'. The background process ignores SIGTERM, so the lock is still held while the script's trap
handlers run. If commands that the script started under the lock outlive it, the lock is kept until
they exit, for at most --grace. For a lock that outlasts the script, use 'semaphore take'.

In a subshell, set me=$BASHPID first and pass $me as the PID, because $BASHPID refers to a different
process inside $(…). If your shell has no BASHPID, as on macOS, use me=$(exec sh -c 'echo $PPID').

The output is shell code for eval. Assign it to a variable first, as in the examples, because a
direct eval would succeed even if zooctl were not installed.

If the lock is lost, the script has --grace to exit or to run 'lock release'. After that, the script
and the commands that it started under the lock receive SIGTERM, so the script exits with code 143
and no message. To stop between two steps instead, run 'lock check' before each step.

Exit codes:
  75  the lock is busy (with --try), or the -w timeout expired`,
		Example: `  lock=$(zooctl lock hold /locks/nightly --pid $$ -w 30s) || exit; eval "$lock"
  for f in *.csv; do zooctl lock check || exit; ./load "$f"; done`,
		Annotations: spec.Writes(spec.Znode, spec.OutputForEval, spec.TemporaryWritesOnly, spec.ExitCodes(exit.CannotCreate), spec.HelpTopic("fencing")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	f.lock.addFlags(cmd, holding.Lock())
	f.script.Flag(cmd)
	cmd.Flags().Var((*cli.Duration)(&f.lock.Terms.Delay), "lock-delay", "`TIME`: wait this long before starting if the previous holder lost the lock instead of releasing it")
	cmd.Flags().BoolVar(&f.term, "term", false, "send SIGTERM to the script as soon as the lock is lost; with --term=false, never send a signal")
	cmd.Flags().Var(&a.Processes.Grace, "grace", "`TIME`: the duration of the script's longest step; the lock is reported as lost this long before another client can acquire it, if the session timeout allows")

	return cmd
}

// run starts the background process that holds the lock for the script.
func (f *lockHoldFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	// The background process has no terminal, so it shows its queue position only with --verbose.
	if a.IO.CanPrompt {
		if err := cmd.Flags().Set("verbose", "true"); err != nil {
			return err
		}
	}

	path := a.Shell.Path(args[0])
	f.lock.Data = []byte(strings.TrimSuffix(recipes.Who(), strconv.Itoa(os.Getpid())) + strconv.Itoa(f.script.PID))
	return a.Processes.InBackground(cmd, f.script, []string{path}, func(_ context.Context, answer func()) error {
		return f.holdLock(a, cmd, path, answer)
	})
}

// holdLock runs in the background process. It acquires the lock, prints its variables, calls answer to let the
// script continue, and keeps the lock until it is released or lost.
func (f *lockHoldFlags) holdLock(a *cli.App, cmd *cobra.Command, path string, answer func()) error {
	script := f.heldScript(a, cmd)
	if script.Term != holding.TermNever && holding.IsInitWithoutTermHandler(f.script.PID) {
		a.IO.Notice("warning: " + trapTerm.With())
	}

	dir, err := lockFileDir()
	if err != nil {
		return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err, Hint: "set TMPDIR to a writable directory"}
	}

	return f.lock.run(a, cmd, []string{path}, nil, func(ctx context.Context, c holding.Client, run runner.Command) (holding.Result, error) {
		owner := holding.Owner{PID: f.script.PID, Servers: a.Sessions.Resolved.String(), Path: path}
		if !f.lock.Try && owner.HoldsLock(dir) {
			a.IO.Notice(fmt.Sprintf("warning: the script (process %d) already holds %s and may be waiting for itself; in parallel subshells, $$ is the same for all of them, so assign me=$BASHPID in each subshell and pass --pid $me instead", f.script.PID, path))
		}

		return f.lock.Hold(ctx, c, func(held *recipes.Held) error {
			warnOfShortGrace(a, f.lock.Grace, script.Term, held)
			return script.Keep(ctx, held, func(file string) error {
				defer answer()
				_ = owner.Record(file) // only the warning above depends on it
				subprocess.Detach()
				return printLockVariables(a, held, file, run.Env)
			})
		})
	})
}

// heldScript describes the script and how to stop it.
func (f *lockHoldFlags) heldScript(a *cli.App, cmd *cobra.Command) holding.Script {
	script := holding.Script{PID: f.script.PID, Grace: cmp.Or(time.Duration(a.Processes.Grace), runner.DefaultGrace)}
	switch {
	case f.term:
		script.Term = holding.TermAtOnce
	case cmd.Flags().Changed("term"):
		script.Term = holding.TermNever
	}
	return script
}

// warnOfShortGrace warns if the session timeout is too short for the grace period that the user requested.
func warnOfShortGrace(a *cli.App, requested time.Duration, term holding.Term, held *recipes.Held) {
	grace := held.Grace()
	if grace >= requested {
		return
	}

	effect := "a longer step is terminated if the lock is lost; raise --session-timeout, or pass --term=false and write with --fenced"
	if term == holding.TermNever {
		effect = "a longer step may overlap with the next holder; raise --session-timeout, or write with --fenced"
	}
	a.IO.Notice(fmt.Sprintf("--grace %v is reduced to %v by the session timeout of %v, so %s",
		requested, grace.Truncate(time.Millisecond), held.Conn().SessionTimeout(), effect))
}

// lockFileDir returns the directory for lock files, through which a script checks and releases its locks. It
// verifies that a file can be created there, so that a script does not wait for the lock only to fail
// afterwards.
func lockFileDir() (string, error) {
	f, err := userdir.CreateTemp(holding.LockFilePrefix)
	if err != nil {
		return "", errtext.New(failure.ErrNotWritten, "cannot create the lock file in %s: %s", os.TempDir(), failure.ReasonOf(err))
	}
	defer f.Close()
	return filepath.Dir(f.Name()), os.Remove(f.Name())
}

// printLockVariables prints a shell command that exports the lock's environment variables, for the script to
// eval.
func printLockVariables(a *cli.App, held *recipes.Held, file string, env []string) error {
	env = lockenv.Add(env, held.Node())
	lock := envVars{lockenv.PathVariable: held.Path(), lockenv.NodeVariable: held.Node(), lockenv.FenceVariable: formatFencingToken(held.Fence())}
	for _, name := range []string{envLocks, lockenv.LocksVariable} { // these list all the script's locks
		lock[name] = lockenv.Lookup(env, name)
	}
	return a.IO.Print(render.Text{
		Text:  envAfterHold(a.Shell.Getenv, file, lock).shellCommand(),
		Value: heldLock{held.Path(), held.Node(), held.Fence(), file},
	})
}

func formatFencingToken(fence int64) string { return strconv.FormatInt(fence, 10) }
