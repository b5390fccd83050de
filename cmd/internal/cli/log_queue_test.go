package cli

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoggerWaitsOnlyOnceForBlockedOutputPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		q := &logQueue{out: w}
		large := strings.Repeat("x", maxPendingLog)

		began := time.Now()
		for _, message := range []string{"first", "second", large, "next", "last"} {
			fmt.Fprintln(q, message)
		}
		q.Flush(time.Second)

		if got, want := time.Since(began), logStallAfter+time.Second; got != want {
			t.Errorf("five writes and a flush took %v of simulated time, want %v", got, want)
		}

		go func() {
			q.Flush(time.Hour)
			w.Close()
		}()
		text, _ := io.ReadAll(r)

		got := strings.Replace(string(text), large, "large", 1)
		if want := "first\nzooctl: earlier messages were dropped because stderr was blocked\nnext\nlast\n"; got != want {
			t.Errorf("the reader got %q, want %q", got, want)
		}
	})
}
