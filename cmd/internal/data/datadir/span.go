package datadir

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Span is the part of a server's history that its logs cover. It may have gaps.
type Span struct {
	First, Last  Point // zero if the logs have no transaction
	FromTheStart bool  // the logs begin with the server's first transaction
}

func (s Span) String() string {
	if s.First.IsZero() {
		return "the logs have no transaction"
	}
	return fmt.Sprintf("the logs cover %v to %v", s.First, s.Last)
}

// MissesStartOf reports whether the start of f's time range lies outside the logs.
func (s Span) MissesStartOf(f Filter) bool {
	isBefore := func(a, b Point) bool {
		if a.Time.IsZero() || b.Time.IsZero() {
			return a.Zxid < b.Zxid
		}
		return a.Time.Before(b.Time)
	}
	if f.Since.IsZero() {
		return !s.FromTheStart
	}
	return (!s.FromTheStart && isBefore(f.Since, s.First)) || isBefore(s.Last, f.Since)
}

// Span returns the range that the logs cover. It reads only the first record and the newest non-empty log.
func (d *Dir) Span(ctx context.Context) (Span, error) {
	s := Span{FromTheStart: d.hasFullHistory()}
	for t, err := range d.transactions(ctx, d.logs) {
		if err == nil {
			s.First = t.point()
			break
		} else if !errors.Is(err, ErrBadData) {
			return s, err
		}
	}

	for _, log := range slices.Backward(d.logs) {
		for t, err := range d.transactions(ctx, []File{log}) {
			if err == nil {
				s.Last = t.point()
			} else if !errors.Is(err, ErrBadData) {
				return s, err
			}
		}
		if !s.Last.IsZero() {
			break
		}
	}
	return s, nil
}
