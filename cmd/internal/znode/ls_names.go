package znode

import (
	"context"
	"iter"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
)

// maxDecoratedEntries is the largest number of entries that get colours or the indicators "/" and "*". Each entry
// costs a request.
const maxDecoratedEntries = 5000

// isHumanOutput reports whether the output is default text on a terminal. It is false for -o wide, which
// shows names exactly as stored.
func isHumanOutput(a *cli.App) bool { return a.IO.Terminal && a.IO.Output == "text" }

// namesView lays names out in columns, with the indicator "/" after a parent and "*" after an ephemeral
// znode.
func namesView(found iter.Seq2[ops.Entry, error], full bool) render.View {
	style := func(e ops.Entry) palette.Style { return znodeNameStyle(e.Stat) }
	return render.Names[ops.Entry]{
		Rows:  found,
		Style: style,
		Label: func(e ops.Entry) (name, mark string) {
			name = e.Name
			if full {
				name = e.Path
			}
			switch {
			case e.Stat == nil:
			case e.Stat.NumChildren > 0:
				mark = "/"
			case e.Stat.EphemeralOwner != 0:
				mark = "*"
			}
			return name, mark
		},
	}
}

// withIndicators adds the Stats that namesView needs for its indicators, unless the list is too long.
func withIndicators(ctx context.Context, a *cli.App, conn *ops.Conn, found iter.Seq2[ops.Entry, error]) iter.Seq2[ops.Entry, error] {
	return transformAll(found, func(all []ops.Entry) error {
		if len(all) > maxDecoratedEntries {
			a.IO.Notice("the list is too long to show the / and * indicators; -l shows children and owners")
			return nil
		}
		return addStats(ctx, conn, all)
	})
}

// inNaturalOrder sorts znodes so that node-2 comes before node-10.
func inNaturalOrder(found iter.Seq2[ops.Entry, error]) iter.Seq2[ops.Entry, error] {
	return transformAll(found, func(all []ops.Entry) error {
		slices.SortFunc(all, func(x, y ops.Entry) int { return children.Compare(x.Path, y.Path) })
		return nil
	})
}

// transformAll collects all entries, calls change on the slice, and then yields them.
func transformAll(found iter.Seq2[ops.Entry, error], change func([]ops.Entry) error) iter.Seq2[ops.Entry, error] {
	return func(yield func(ops.Entry, error) bool) {
		all, err := collect(found)
		if err == nil {
			err = change(all)
		}
		if err != nil {
			yield(ops.Entry{}, err)
			return
		}
		render.Rows(all)(yield)
	}
}

func collect(found iter.Seq2[ops.Entry, error]) ([]ops.Entry, error) {
	all := []ops.Entry{}
	for e, err := range found {
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}
