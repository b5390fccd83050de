package coord

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const holdLock hints.Hint = "to acquire a lock first, run `zooctl lock hold PATH --pid $$` and pass its output to eval; for the lock of another process, see `zooctl help lock break`"

var errNotHeld = errtext.New(ops.ErrNoNode, "the calling script does not hold a lock at this path")

// releasedLocks is the JSON output of 'lock release'.
type releasedLocks struct {
	Released []string `json:"released"`
}

func newLockRelease(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "release [PATH…]",
		SuggestFor: []string{"unlock"},
		Short:      "Release locks acquired with 'lock hold'",
		Long: `Release locks acquired with 'lock hold' before the script exits. Without PATH, all of the
script's locks are released.

The command returns when other clients can acquire the locks. The output is shell code for eval. To
free a lock that another process holds, use 'lock break'.

Exit codes:
  79  a lock was lost earlier, so another client may have held it meanwhile`,
		Example: `  lock=$(zooctl lock hold /locks/nightly --pid $$ -w 30s) || exit; eval "$lock"
  ./load *.csv; eval "$(zooctl lock release)"; ./report`,
		Annotations: spec.Local(spec.Znode.ZeroOrMore(), spec.OutputForEval, spec.ExitCodes(exit.NotFound, exit.Unavailable, exit.NotNow, exit.Lost)),
		RunE: func(cmd *cobra.Command, args []string) error {
			files, err := scriptLockFiles(a, cmd)
			if err != nil {
				return err
			}

			paths := make([]string, len(args))
			for i, arg := range args {
				paths[i] = a.Shell.Path(arg)
			}

			ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
			defer cancel()
			kept, released, err := releaseLocks(ctx, cmd, files, paths)
			line := envAfterRelease(a.Shell.Getenv, kept, released).shellCommand()
			return errors.Join(a.IO.Print(render.Text{Text: line, Value: releasedLocks{released}}), err)
		},
	}
}

// scriptLockFiles returns the lock files that 'lock hold' created for the calling script.
func scriptLockFiles(a *cli.App, cmd *cobra.Command) ([]string, error) {
	files := a.Shell.Getenv(hold.EnvHold)
	if files == "" {
		return nil, &cli.Failure{
			Op: cli.CommandName(cmd),
			Err: &cli.UsageError{
				Reason: "the calling shell or script holds no lock",
				Hint:   holdLock.With(),
			},
		}
	}
	return strings.Split(files, ":"), nil
}

// releaseLocks releases the locks at paths in reverse order of acquisition, or all locks if paths is empty.
// It returns the remaining lock files and the znode paths of the released locks.
func releaseLocks(ctx context.Context, cmd *cobra.Command, files, paths []string) (kept, released []string, err error) {
	missing := slices.Clone(paths)
	for _, file := range slices.Backward(files) {
		lock, lockErr := hold.Read(file)
		if len(paths) > 0 && !slices.Contains(paths, lock.Path) && lockErr == nil {
			kept = append(kept, file)
			continue
		}

		missing = slices.DeleteFunc(missing, func(path string) bool { return path == lock.Path })
		if lockErr == nil {
			released = append(released, lock.Path)
			lockErr = hold.Release(ctx, file)
		}
		if lockErr != nil {
			err = errors.Join(err, &cli.Failure{Op: cli.CommandName(cmd), Path: lock.Path, Err: lockErr, Hint: "another client may have held the lock while the script was still working"})
		}
	}

	for _, path := range missing {
		err = errors.Join(err, &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: errNotHeld})
	}

	slices.Reverse(kept)
	return kept, released, err
}
