package znode

import (
	"context"
	"iter"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
)

// hasColours reports whether the output is coloured.
func hasColours(a *cli.App) bool { return isHumanOutput(a) && palette.Enabled(a.Shell.Getenv) }

// znodeNameStyle returns the colour style for a znode's name. s is nil if the Stat is unknown.
func znodeNameStyle(s *ops.Stat) palette.Style {
	switch {
	case s == nil:
	case s.NumChildren > 0:
		return palette.Parent
	case s.EphemeralOwner != 0:
		return palette.Ephemeral
	}
	return palette.Plain
}

// withStatsIfShort adds the Stat to each entry, so that the names can be coloured. A list of more than
// maxDecoratedEntries is streamed unchanged, because each Stat costs a request.
func withStatsIfShort(ctx context.Context, conn *ops.Conn, found iter.Seq2[ops.Entry, error]) iter.Seq2[ops.Entry, error] {
	return func(yield func(ops.Entry, error) bool) {
		var held []ops.Entry
		release := func() bool {
			for _, e := range held {
				if !yield(e, nil) {
					return false
				}
			}
			held = nil
			return true
		}

		n := 0
		for e, err := range found {
			n++
			if n <= maxDecoratedEntries && err == nil {
				held = append(held, e)
			} else if !release() || !yield(e, err) {
				return
			}
		}

		if err := addStats(ctx, conn, held); release() && err != nil {
			yield(ops.Entry{}, err)
		}
	}
}

// addStats reads the Stat of each znode.
func addStats(ctx context.Context, conn *ops.Conn, all []ops.Entry) error {
	if len(all) == 0 {
		return nil
	}

	paths := make([]string, len(all))
	for i, e := range all {
		paths[i] = e.Path
	}

	stats, err := conn.ReadAll(ctx, paths, ops.Want{Stat: true, HidePlaceholders: true})
	for i := range stats {
		all[i].Stat = &stats[i].Stat
	}
	return err
}
