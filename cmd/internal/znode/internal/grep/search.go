package grep

import (
	"iter"

	"github.com/zooctl/zooctl/ops"
)

// Search applies a Matcher to the znodes of a tree walk, skipping unreadable znodes. As in grep(1), a line is
// selected if it matches or, with -v, if it does not.
type Search struct {
	*Matcher
	Selected bool // at least one line has been selected
}

// Count is the number of selected lines of a znode.
type Count struct {
	Path  string `json:"path"`
	Lines int    `json:"lines"`
}

// Lines yields the selected lines.
func (s *Search) Lines(visits iter.Seq2[ops.Visit, error]) iter.Seq2[Match, error] {
	return func(yield func(Match, error) bool) {
		for v, err := range visits {
			if err != nil {
				yield(Match{}, err)
				return
			}
			for m := range s.Matches(v.Path, v.Data) {
				s.Selected = true
				if !yield(m, nil) {
					return
				}
			}

			// With OnlyMatching, a selected line may produce no output.
			s.Selected = s.Selected || (s.opts.OnlyMatching && s.Count(v.Data) > 0)
		}
	}
}

// Counts yields the number of selected lines for each znode.
func (s *Search) Counts(visits iter.Seq2[ops.Visit, error]) iter.Seq2[Count, error] {
	return func(yield func(Count, error) bool) {
		for v, err := range visits {
			c := Count{v.Path, s.Count(v.Data)}
			s.Selected = s.Selected || c.Lines > 0
			if (v.Err == nil || err != nil) && !yield(c, err) {
				return
			}
		}
	}
}

// WithoutMatch yields the znodes without a selected line.
func (s *Search) WithoutMatch(visits iter.Seq2[ops.Visit, error]) iter.Seq2[Count, error] {
	return func(yield func(Count, error) bool) {
		for c, err := range s.Counts(visits) {
			if c.Lines == 0 && !yield(c, err) {
				return
			}
		}
	}
}
