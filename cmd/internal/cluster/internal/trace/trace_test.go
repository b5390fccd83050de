package trace

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

func TestTraceCountsEventsDroppedForSlowReader(t *testing.T) {
	r, w := io.Pipe()
	notices := 0
	trace := Start(render.Printer{Out: w, Format: "text"}, func() { notices++ })

	const n = 1000
	// A large znode value quickly fills the trace's buffer of unwritten events. The output stays small, because the
	// text format truncates values.
	event := &traffic.Request{Op: wire.OpGetData, Path: "/a", Value: make([]byte, maxQueuedBytes/100)}
	for range n { // the pipe has no reader yet, so this loop hangs if Add blocks
		trace.Add(event)
	}
	trace.Close()
	assert.EqualValues(t, n, trace.Unwritten(), "unwritten events before the first read")

	go func() {
		<-trace.Done()
		w.Close()
	}()
	var shown, missing int
	for lines := bufio.NewScanner(r); lines.Scan(); {
		var events int
		if cells := strings.Split(lines.Text(), "\t"); cells[2] != "gap" {
			shown++
		} else {
			must.Get(fmt.Sscanf(cells[6], "%d events are left out", &events))(t)
		}
		missing += events
	}

	assert.Positive(t, missing, "dropped events")
	assert.Equal(t, n, shown+missing, "shown plus dropped events")
	assert.Zero(t, trace.Unwritten(), "unwritten events at the end")
	assert.Equal(t, 1, notices, "notices about the slow reader")
}

func TestTraceStopsAfterWriteError(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	trace := Start(render.Printer{Out: w, Format: "text"}, func() {})
	trace.Add(&traffic.FourLetterCommand{Word: "ruok"})
	<-trace.Done()
	assert.ErrorIs(t, trace.Err(), io.ErrClosedPipe, "error after writing to a closed pipe")
}

func TestTraceEscapesControlCharacters(t *testing.T) {
	const odd = "/a\x1b[2J\n\tb"
	for _, terminal := range []bool{false, true} {
		var out strings.Builder
		trace := Start(render.Printer{Out: &out, Format: "text", Terminal: terminal}, func() {})
		trace.Add(&traffic.Request{Op: wire.OpCreate, Path: odd, Created: odd + "1", Value: []byte(strings.Repeat(odd, 1000))})
		trace.Add(&traffic.Request{Op: wire.OpPing})
		trace.Add(&traffic.Notification{Path: odd})
		trace.Close()
		<-trace.Done()

		text := out.String()
		assert.Equal(t, 2, strings.Count(text, "\n"), "lines in %q", text)
		assert.NotContains(t, text, "\x1b", "trace")
		assert.LessOrEqual(t, len(text), 1000, "length of the trace")
		if !terminal {
			assert.Equal(t, 12, strings.Count(text, "\t"), "tabs in %q", text)
		}
	}
}

func TestTraceOfHugeMultiRequestReportsNumberOfOmittedOperations(t *testing.T) {
	const maxParts = 60_000
	multi := &traffic.Request{Op: wire.OpMulti, Parts: make([]traffic.Step, maxParts+7)}

	lines := traffic.Lines(multi, formatSize)
	require.Equal(t, 1+maxParts, len(lines), "number of lines")
	assert.Contains(t, lines[0].String(), "the last 7 of 60007 parts are left out", "first line")

	r, _ := recordOf(multi).(requestRecord)
	assert.Equal(t, maxParts, len(r.Parts), "operations in the JSON record")
	assert.Equal(t, 7, r.OmittedParts, "operations omitted from the JSON record")
}
