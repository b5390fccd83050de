package trace

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestSlowReaderLosesEventsAndIsToldHowMany(t *testing.T) {
	r, w := io.Pipe()
	notices := 0
	trace := Start(render.Printer{Out: w, Format: "text"}, func() { notices++ })
	const n = 1000
	// The value takes room in the queue. Text shows only its beginning.
	event := &traffic.Request{Step: traffic.Step{Op: wire.OpGetData, Path: "/a", Value: make([]byte, maxQueuedBytes/100)}}
	for range n { // nobody reads: this returns only if Add never waits
		trace.Add(event)
	}
	trace.Close()
	if got := trace.Unwritten(); got != n {
		t.Errorf("%d events are unwritten before anybody reads", got)
	}
	go func() {
		<-trace.Done()
		w.Close()
	}()
	var shown, missing int
	for lines := bufio.NewScanner(r); lines.Scan(); {
		var events int
		if cells := strings.Split(lines.Text(), "\t"); cells[2] != "gap" {
			shown++
		} else if _, err := fmt.Sscanf(cells[6], "%d events are left out", &events); err != nil {
			t.Fatal(err)
		}
		missing += events
	}
	if missing == 0 || shown+missing != n || trace.Unwritten() != 0 || notices != 1 {
		t.Errorf("%d events are shown and %d are missing, with %d notices", shown, missing, notices)
	}
}

func TestFailedWriteEndsTheTrace(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	trace := Start(render.Printer{Out: w, Format: "text"}, func() {})
	trace.Add(&traffic.Word{Word: "ruok"})
	<-trace.Done()
	if !errors.Is(trace.Err(), io.ErrClosedPipe) {
		t.Errorf("got %v", trace.Err())
	}
}

func TestTextOfClientsStaysText(t *testing.T) {
	const odd = "/a\x1b[2J\n\tb"
	for _, terminal := range []bool{false, true} {
		var out strings.Builder
		trace := Start(render.Printer{Out: &out, Format: "text", Terminal: terminal}, func() {})
		trace.Add(&traffic.Request{Step: traffic.Step{Op: wire.OpCreate, Path: odd, Created: odd + "1", Value: []byte(strings.Repeat(odd, 1000))}})
		trace.Add(&traffic.Request{Step: traffic.Step{Op: wire.OpPing}})
		trace.Add(&traffic.Notification{Path: odd})
		trace.Close()
		<-trace.Done()
		text := out.String()
		if strings.Count(text, "\n") != 2 || strings.Contains(text, "\x1b") || len(text) > 1000 || (!terminal && strings.Count(text, "\t") != 12) {
			t.Errorf("got %q", text)
		}
	}
}

func TestHugeMultiSaysHowManyPartsAreLeftOut(t *testing.T) {
	const maxParts = 60_000
	multi := &traffic.Request{Step: traffic.Step{Op: wire.OpMulti}, Parts: make([]traffic.Step, maxParts+7)}
	if all := traffic.Lines(multi, formatSize); len(all) != 1+maxParts || !strings.Contains(all[0].String(), "the last 7 of 60007 parts are left out") {
		t.Errorf("%d lines, of which the first is %q", len(all), all[0].String())
	}
	if r, _ := recordOf(multi).(requestRecord); len(r.Parts) != maxParts || r.OmittedParts != 7 {
		t.Errorf("JSON has %d parts and omits %d", len(r.Parts), r.OmittedParts)
	}
}
