package znode

import (
	"context"
	"iter"
	"slices"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
)

// maxMarked is the length of the longest list with marks. Each mark costs a request.
const maxMarked = 5000

// forPeople reports whether a user reads the answer. With -o wide, names appear as they are stored.
func forPeople(a *cli.App) bool { return a.Terminal && a.Output == "text" }

// namesView returns the view of names side by side: a parent ends with "/", an ephemeral znode with "*".
func namesView(found iter.Seq2[ops.Entry, error], full bool) render.View {
	style := func(e ops.Entry) palette.Style { return styleOf(e.Stat) }
	return render.Names[ops.Entry]{Table: render.Table[ops.Entry]{Rows: found}, Style: style, Label: func(e ops.Entry) (name, mark string) {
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
	}}
}

// withMarks adds the Stat to the znodes of a list that is not too long.
func withMarks(ctx context.Context, a *cli.App, conn *ops.Conn, found iter.Seq2[ops.Entry, error]) iter.Seq2[ops.Entry, error] {
	return asAWhole(found, func(all []ops.Entry) error {
		if len(all) > maxMarked {
			a.Notice("the list is too long for marks; -l shows children and owners")
			return nil
		}
		return addStats(ctx, conn, all)
	})
}

// inNaturalOrder sorts znodes so that node-2 comes before node-10.
func inNaturalOrder(found iter.Seq2[ops.Entry, error]) iter.Seq2[ops.Entry, error] {
	return asAWhole(found, func(all []ops.Entry) error {
		slices.SortFunc(all, func(x, y ops.Entry) int { return children.Compare(x.Path, y.Path) })
		return nil
	})
}

// withReadableNames decodes the names that are encoded URLs.
func withReadableNames(found iter.Seq2[ops.Entry, error]) iter.Seq2[ops.Entry, error] {
	return func(yield func(ops.Entry, error) bool) {
		for e, err := range found {
			e.Path, e.Name = render.ReadableName(e.Path), render.ReadableName(e.Name)
			if !yield(e, err) {
				return
			}
		}
	}
}

// asAWhole reads all znodes of a list and lets change work on them before it yields the first.
func asAWhole(found iter.Seq2[ops.Entry, error], change func([]ops.Entry) error) iter.Seq2[ops.Entry, error] {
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
