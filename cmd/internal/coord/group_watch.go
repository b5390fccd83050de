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
	"github.com/zooctl/zooctl/ops/watch"
	members "github.com/zooctl/zooctl/recipes/group"
)

// memberChange is an event printed by 'group watch'.
type memberChange struct {
	Time time.Time `json:"time"`
	Kind string    `json:"kind"` // joined, left or changed
	member
}

// changeLabels maps each kind of change to its prefix in text output and its name in JSON output.
var changeLabels = map[watch.Kind]struct{ sign, word string }{
	watch.Created: {"+", "joined"}, watch.Deleted: {"-", "left"}, watch.Changed: {"=", "changed"},
}

func newGroupWatch(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "watch PATH",
		Short: "Print the members of a group, and every change",
		Long: `Print the current members of a group, and then print a line for each change.

  +ID  the member joined
  -ID  the member left
  =ID  the member's data changed

Use -o wide or -o json to include the time and the member's data. After an outage or session expiry,
zooctl prints the changes that happened in the meantime. A member that joins and quickly leaves may
not be reported.`,
		Example: `  zooctl group watch /services/web
  zooctl group watch /services/web | while read -r _; do ./reload.sh; done`,
		Annotations: spec.Reads(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.WhileRead(cmd.Context(), a.IO.Out)
			defer stop()

			dial := a.Sessions.Keep(ctx, false).OpenForWatch
			changes := memberChanges(members.Follow(ctx, dial, a.Shell.Path(args[0]), a.IO.Notice))
			err := a.IO.Print(render.Stream[memberChange]{
				Events: changes,
				Columns: []render.Column[memberChange]{
					{Name: "member", Cell: func(m memberChange) any { return render.Path(m.sign() + m.ID) }},
					{Name: "time", Cell: func(m memberChange) any { return m.Time }, Wide: true},
					{Name: "data", Cell: func(m memberChange) any { return m.dataCell() }, Wide: true},
				},
			})
			return cmp.Or(err, context.Cause(ctx)) // the stream stops only on an error or cancellation
		},
	}
}

func (m memberChange) sign() string {
	for _, s := range changeLabels {
		if s.word == m.Kind {
			return s.sign
		}
	}
	return ""
}

func memberChanges(changes iter.Seq2[members.Change, error]) iter.Seq2[memberChange, error] {
	return func(yield func(memberChange, error) bool) {
		for c, err := range changes {
			m := memberChange{Time: c.Time, Kind: changeLabels[c.Kind].word, ID: c.ID}
			if c.Kind != watch.Deleted {
				m.setDetails(c.Entry)
			}
			if !yield(m, err) {
				return
			}
		}
	}
}
