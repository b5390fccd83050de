package sweep

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
)

func recorderFor(t *testing.T, text string) *recorder {
	t.Helper()
	rule, err := fault.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	r, err := newRecorder([]*fault.Rule{rule}, false)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestPlanCountsHousekeepingButSkipsIt(t *testing.T) {
	requests := []traffic.Step{
		{Op: wire.OpCreateSession},
		{Op: wire.OpGetData, Path: "/zookeeper/config"},
		{Op: wire.OpGetData, Path: "/zookeepers"},
		{Op: wire.OpPing},
		{Op: wire.OpCloseSession},
		{Op: wire.OpDelete, Path: "/a"},
	}
	for rule, want := range map[string][]string{
		"expire":               {"expire at 2", "expire at 4"},
		"expire /**":           {"expire /** at 2", "expire /** at 3"},
		"expire /zookeeper/**": {"expire /zookeeper/** at 1"},
		"expire closeSession":  {"expire closeSession at 1"},
	} {
		r := recorderFor(t, rule)
		for i, step := range slices.Backward(requests) { // the first request to arrive completes last
			r.observe(&traffic.Request{Step: step, Latency: time.Duration(len(requests) - i)})
		}
		trials, err := r.planRuns()
		var got []string
		for _, trial := range trials {
			got = append(got, trial.rule.Text)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %q, %v; want %q", rule, got, err, want)
		}
	}
}

func TestTimeLimitAllowsForTheFaultAndForSessionExpiry(t *testing.T) {
	r := recorderFor(t, "delay 1m")
	r.observe(&traffic.SessionChange{Timeout: 30 * time.Second})
	if got := r.timeLimit(time.Second); got != 75*time.Second {
		t.Errorf("without ephemeral znodes: %v", got)
	}
	r.observe(&traffic.Request{Parts: []traffic.Step{{Op: wire.OpCreate, Mode: "ephemeral"}}})
	if got := r.timeLimit(time.Second); got != 105*time.Second {
		t.Errorf("with ephemeral znodes: %v", got)
	}
}

func TestOnlyTheEndOfLongOutputIsKept(t *testing.T) {
	var b tailBuffer
	end := strings.Repeat("x", maxOutputBytes)
	for _, text := range []string{"start", end} {
		if _, err := b.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if got := b.String(); got != "[5 bytes omitted]\n"+end {
		t.Errorf("got %d bytes that begin with %.30q", len(got), got)
	}
}
