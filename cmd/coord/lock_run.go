package coord

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/flagwords"
	"github.com/zooctl/zooctl/cmd/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/recipes"
)

func newLockRun(a *cli.App) *cobra.Command {
	var lock lockFlags
	lock.Layout = recipes.Curator
	shared := false
	cmd := a.RunsCommand(&cobra.Command{
		Use:   "run PATH… [-n|--try] [-w TIME] [--shared] -- CMD [ARG…]",
		Short: "Run a command while holding a lock",
		Long: `Run waits for the lock at PATH, runs CMD while it holds the lock, and exits as CMD
does. With --try it does not wait, and writes nothing if the lock is taken; with
-w it waits that long. Without the lock it exits with 75, or what -E says. Waiters
are served in order, and see their place in the queue on a terminal or with -v.
With --shared other holders with --shared may run at the same time, but no others.
Of several paths it takes all locks or none; two clients that take the same ones
never wait for each other.

The job is CMD and, on Linux, all its descendants. Signals go to the job. If the
session with the servers is lost, each process gets SIGTERM, and SIGKILL after --grace,
before another client can get the lock; the exit status is 79. If zooctl itself is killed,
its guard process ends the job in the same way, and frees the lock at once. When CMD
ends by itself, the rest of its process group has --grace to finish and is then ended;
daemons live on: see --leftovers. -s, -x, -c, -n, -w and -E are those of flock.

CMD finds the path of the lock in ZOOCTL_LOCK_PATH, the holder's znode in
ZOOCTL_LOCK_NODE, the ensemble in ZOOCTL_SERVERS, and in ZOOCTL_FENCE a number
greater than that of every earlier holder: the target of a write can refuse a
smaller one. Of several locks, each is on a line of its own.

The lock excludes the locks of Apache Curator, kazoo and go-zookeeper on the same
PATH. With --shared, --layout kazoo shares it with kazoo's ReadLock; then kazoo's
Lock does not wait for it, of which zooctl warns, or refuses to start (65) with
--strict-layout.

With --once CMD runs until it has succeeded once, on any machine: for migrations.
With --once-per 1d it succeeds once for each tick of a daily schedule, so the same
line can be in every crontab. The day counts from the first request for the lock, and
a tenth of it is allowed for uneven schedules. Otherwise the exit status is 0, or what
--skip-exit-code says, and stderr says which machine was first. 'zooctl status' reports
a failed try. A CMD that was interrupted has not succeeded.
The znode PATH.done records the success; delete it to run CMD again. If that znode
cannot be written, CMD is not run. Each set of several paths has its own record.

With --history N, the znode PATH.history keeps the start, host, duration and status of
the last N runs. 'zooctl lock ls PATH --history' shows them.

With --lock-delay, the next holder after one that was lost first waits for work that
it may have left under way. Every client of the lock needs the flag. The znode PATH.held
exists meanwhile.` + cli.LateWritesHelp,
		Example: `  zooctl lock run /locks/nightly -w 30s -- ./nightly.sh
  zooctl lock run /locks/schema-42 --once -- ./migrate.sh 42
  zooctl lock run /locks/report --once-per 1d -- sh -c 'echo "my token is $ZOOCTL_FENCE"'`,
		Annotations: spec.Writes(spec.Znode.OneOrMore(), spec.Program, spec.OnlyHolds),
	}, cli.ManyPaths, func(cmd *cobra.Command, paths, argv []string) error {
		if number := numberAfterTry(a.Line.Words); number != "" && len(paths) > 1 {
			return cli.UsageErrorf(cmd, "-n takes no number: '-w %[1]s' waits %[1]s seconds, and ./%[1]s is the lock of that name", number)
		}
		if shared && (lock.Terms.Once || lock.Terms.OncePer > 0 || lock.Terms.Delay > 0) {
			return cli.UsageErrorf(cmd, "--shared excludes --once, --once-per and --lock-delay, which are for one holder at a time")
		}
		if lock.Terms.Once && cmd.Flags().Changed("once-per") {
			return cli.UsageErrorf(cmd, "--once and --once-per exclude each other")
		}
		if lock.skipCode.code != nil && !lock.Terms.Once && lock.Terms.OncePer == 0 {
			return cli.UsageErrorf(cmd, "--skip-exit-code needs --once or --once-per")
		}
		if lock.Terms.History < 0 || lock.Terms.History > recipelayout.MaxHistory {
			return cli.UsageErrorf(cmd, "--history wants a number from 0 to %d", recipelayout.MaxHistory)
		}
		if shared {
			lock.Kind = recipes.Reader
		}
		cmd.SetContext(cli.Disposable(cmd.Context(), a))
		return lock.run(a, cmd, paths, argv, lock.Run)
	})
	lock.add(cmd, holding.Lock())
	flags := cmd.Flags()
	flags.BoolVarP(&shared, "shared", "s", false, "run at the same time as other holders with --shared")
	spec.Negation(flags, &shared, "exclusive", "x", "run alone, which is the default; undoes an earlier --shared")
	cli.ShellLineFlag(cmd)
	flags.Var(&lock.Layout, "layout", "with --shared, `LAYOUT` kazoo shares the lock with kazoo's ReadLock; curator, kazoo or both")
	spec.Choices(flags, "layout", recipes.Curator, recipes.Kazoo, recipes.Both)
	flags.BoolVar(&lock.Strict, "strict-layout", false, "fail if a client in the queue does not wait for this lock")
	flags.BoolVar(&lock.Terms.Once, "once", false, "run CMD only if none has ever succeeded")
	flags.Var((*cli.Duration)(&lock.Terms.OncePer), "once-per", "run CMD only if none has succeeded for that `TIME`")
	flags.Var(&lock.skipCode, "skip-exit-code", "exit with `N` instead of 0 if --once or --once-per skips CMD")
	flags.IntVar(&lock.Terms.History, "history", 0, "keep the last `N` runs for 'lock ls --history'")
	flags.Var((*cli.Duration)(&lock.Terms.Delay), "lock-delay", "after a holder that was lost, wait for that `TIME` first")
	flags.Var((*cli.Duration)(&lock.Terms.MinHold), "min-hold", "keep the lock for at least that `TIME`, even if CMD ends sooner")
	flags.Var((*cli.Duration)(&lock.Terms.MaxHold), "max-hold", "end CMD after that `TIME`, and exit with 75")
	return cmd
}

// numberAfterTry returns the number in "-n 5", which would be a second lock, or "".
func numberAfterTry(words []string) string {
	if dash := slices.Index(words, "--"); dash >= 0 {
		words = words[:dash]
	}
	if i := slices.Index(words, "-n"); i >= 0 && i+1 < len(words) && flagwords.IsNumber(words[i+1]) {
		return words[i+1]
	}
	return ""
}
