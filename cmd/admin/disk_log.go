package admin

import (
	"errors"
	"iter"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/datadir"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/cmd/internal/sideflags"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
)

// maxDamageShown limits the lines about a disk that has spoilt the logs in many places.
const maxDamageShown = 10

type diskLogFlags struct {
	session      string
	since, until side.Point
}

func newDiskLog(a *cli.App) *cobra.Command {
	var flags diskLogFlags
	cmd := &cobra.Command{
		Use:   "log DIR [PATH]",
		Short: "List the transactions in the logs",
		Long: `Log prints a line for each change in the transaction logs of DIR: time, zxid, session, operation,
path and details. With PATH it prints those of that znode and all below it. The changes of a multi
share a zxid. A failed write or multi is one line without a path, since it has changed nothing.
-o wide and -o json add values and ACLs.

The logs have no user and no address; the top byte of a session is the id of its first server.
Log names each place where transactions are damaged or missing, prints all others, and exits with 65.

` + side.PointHelp,
		Example: `  zooctl disk log /var/lib/zookeeper /app/config
  zooctl disk log zoo.cfg --session 0x100000a2f3c0001 --since 11:55 --until 12:05`,
		Annotations: spec.Local(spec.File, spec.Znode.Optional(), spec.Exits(exit.BadData, exit.NotFound, exit.NotNow)),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, filter, err := flags.parse(a, cmd, args)
			if err != nil {
				return err
			}
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			env := sideflags.Env(a, cmd)
			dir, err := env.OpenDir(ctx, name)
			if err != nil {
				return err
			}
			defer dir.Close()
			var damage damageList
			err = a.Print(changesView(a, damage.takeFrom(dir.Changes(ctx, filter))))
			if damage.failure != nil {
				return env.DiskFailure(name, damage.failure)
			}
			if err != nil {
				return err
			}
			return damage.report(a, env, name)
		},
	}
	cmd.Flags().StringVar(&flags.session, "session", "", "only the transactions of the session `ID`")
	cmd.Flags().Var(&flags.since, "since", "only the transactions from `ZXID|TIME` on")
	cmd.Flags().Var(&flags.until, "until", "only the transactions up to `ZXID|TIME`")
	return cmd
}

func (f *diskLogFlags) parse(a *cli.App, cmd *cobra.Command, args []string) (dir string, filter datadir.Filter, err error) {
	filter = datadir.Filter{Since: f.since.Point, Until: f.until.Point}
	dir, filter.Path, err = diskArguments(a, cmd, args[0])
	if err != nil {
		return "", filter, err
	}
	if len(args) == 2 {
		filter.Path = a.Path(args[1])
	}
	if err := ops.CheckPath(filter.Path); err != nil {
		return "", filter, &cli.Failure{Op: cli.CommandName(cmd), Path: filter.Path, Err: err}
	}
	reversedZxids := f.until.Zxid != 0 && f.since.Zxid > f.until.Zxid
	if reversedZxids || (!f.until.Time.IsZero() && f.since.Time.After(f.until.Time)) {
		return "", filter, cli.UsageErrorf(cmd, "--since %v is after --until %v", f.since.Point, f.until.Point)
	}
	if cmd.Flags().Changed("session") {
		filter.Session, err = parseSession(cmd, f.session)
	}
	return dir, filter, err
}

// damageList keeps what is wrong in the logs until their changes are printed.
type damageList struct {
	places  []*datadir.Damage
	hides   bool  // changes may be missing
	failure error // what has ended the reading
}

func (d *damageList) takeFrom(changes iter.Seq2[*datadir.Change, error]) iter.Seq2[*datadir.Change, error] {
	return func(yield func(*datadir.Change, error) bool) {
		for c, err := range changes {
			if err == nil {
				if !yield(c, nil) {
					return
				}
				continue
			}
			bad, ok := errors.AsType[*datadir.Damage](err)
			if !ok {
				d.failure = err
				yield(nil, err)
				return
			}
			if len(d.places) < maxDamageShown || (bad.MayHide() && !d.hides) {
				d.places = append(d.places, bad)
			}
			d.hides = d.hides || bad.MayHide()
		}
	}
}

func (d *damageList) report(a *cli.App, env *side.Env, name string) error {
	for _, bad := range d.places {
		if bad.MayHide() {
			a.ShowProblem(a.Explain(env.DiskFailure(name, bad)))
		} else {
			a.Notice(bad.Error())
		}
	}
	if len(d.places) >= maxDamageShown {
		a.Notice("there may be more damage: 'zooctl disk check' looks at every file")
	}
	if d.hides {
		return cli.Reported(exit.BadData)
	}
	return nil
}
