package render

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestElapsedTimeIsAbbreviatedOnATerminalAndExactInAPipe(t *testing.T) {
	born := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, k := range []struct {
		page textWriter
		born time.Time
		want string
	}{
		{textWriter{terminal: true, now: born.Add(time.Millisecond)}, born, "0s"},
		{textWriter{terminal: true, now: born.Add(9 * time.Minute)}, born, "9m"},
		{textWriter{terminal: true, now: born}, time.Time{}, "-"},
		{textWriter{now: born.Add(time.Hour)}, born, "2026-01-02T03:04:05.000Z"},
	} {
		assert.Equal(t, k.want, k.page.formatCell(Age(k.born)).text, "age of %v at %v", k.born, k.page.now)
	}
}
