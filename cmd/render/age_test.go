package render

import (
	"testing"
	"time"
)

func TestAgeIsShortOnATerminalAndExactInAPipe(t *testing.T) {
	born := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, k := range []struct {
		page page
		born time.Time
		want string
	}{
		{page{terminal: true, now: born.Add(time.Millisecond)}, born, "0s"},
		{page{terminal: true, now: born.Add(9 * time.Minute)}, born, "9m"},
		{page{terminal: true, now: born}, time.Time{}, "-"},
		{page{now: born.Add(time.Hour)}, born, "2026-01-02T03:04:05.000Z"},
	} {
		if got := k.page.cell(Age(k.born)).text; got != k.want {
			t.Errorf("got %q, want %q", got, k.want)
		}
	}
}
