package coord

import (
	"cmp"
	"context"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/recipes/election"
)

// leaderChange is an event printed by 'elect watch'.
type leaderChange struct {
	Time   time.Time        `json:"time"`
	Leader *election.Leader `json:"leader"` // nil if there is no leader
}

func newElectWatch(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "watch PATH",
		Aliases:    []string{"observe"},
		SuggestFor: []string{"listen"},
		Short:      "Print the leader whenever it changes",
		Long: `Watch an election, and print a line for each new leader.

Each line contains the leader's ID and fencing token, or "-" and 0 if there is no leader. JSON
output also includes the time. The watch survives outages and session expiry, and never reports a
stale leader. If the output is read slowly, intermediate leaders may be skipped, but the latest
leader is always printed.`,
		Example: `  zooctl elect watch /leaders/db
  zooctl elect watch /leaders/db | while read -r id _; do ./dns.sh "$id"; done`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.WhileRead(cmd.Context(), a.IO.Out)
			defer stop()

			dial := a.Sessions.Keep(ctx, false).OpenForWatch
			err := a.IO.Print(render.Stream[leaderChange]{
				Events: leaderChanges(election.Follow(ctx, dial, a.Shell.Path(args[0]), a.IO.Notice)),
				Columns: []render.Column[leaderChange]{
					{
						Name: "leader",
						Cell: func(r leaderChange) any {
							if r.Leader == nil {
								return "-"
							}
							return r.Leader.ID
						},
					},
					{
						Name: "fence",
						Cell: func(r leaderChange) any {
							if r.Leader == nil {
								return 0
							}
							return r.Leader.Fence
						},
					},
					{Name: "time", Cell: func(r leaderChange) any { return r.Time }, Wide: true},
				},
			})
			return cmp.Or(err, context.Cause(ctx)) // the stream stops only on an error or cancellation
		},
	}
}

func leaderChanges(leaders iter.Seq2[*election.Leader, error]) iter.Seq2[leaderChange, error] {
	return func(yield func(leaderChange, error) bool) {
		for l, err := range leaders {
			if !yield(leaderChange{time.Now(), l}, err) {
				return
			}
		}
	}
}
