package sweep

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

// Each test case lists the events before a read, and whether the sweep must take the session away after that read.
func TestSessionIsLostBetweenRequestsOnlyIfItOwnsSomething(t *testing.T) {
	type events = []traffic.Event
	request := func(step traffic.Step, parts ...traffic.Step) *traffic.Request {
		return &traffic.Request{Step: step, Parts: parts, Answered: true}
	}
	watch := func(op wire.Op, code wire.Code) *traffic.Request {
		return request(traffic.Step{Op: op, Path: "/w", Watch: true, Code: code})
	}
	lock := traffic.Step{Op: wire.OpCreate, Path: "/l-", Created: "/l-0000000001", Mode: "ephemeral sequential"}
	changed := &traffic.Notification{Type: wire.EventNodeDataChanged, Path: "/w"}

	for name, c := range map[string]struct {
		before events
		want   bool
	}{
		"a persistent znode":        {events{request(create("/a"))}, false},
		"a lock":                    {events{request(lock)}, true},
		"a released lock":           {events{request(lock), request(traffic.Step{Op: wire.OpDelete, Path: lock.Created})}, false},
		"another session's lock":    {events{&traffic.Request{Session: 2, Step: lock}}, false},
		"a multi":                   {events{request(traffic.Step{Op: wire.OpMulti}, create("/a"), lock)}, true},
		"a rejected multi":          {events{request(traffic.Step{Op: wire.OpMulti, Code: wire.CodeNoNode}, lock)}, false},
		"exists of a missing znode": {events{watch(wire.OpExists, wire.CodeNoNode)}, true},
		"get of a missing znode":    {events{watch(wire.OpGetData, wire.CodeNoNode)}, false},
		"a triggered watch":         {events{watch(wire.OpGetData, wire.CodeOK), changed}, false},
		"an untriggered watch":      {events{watch(wire.OpGetChildren2, wire.CodeOK), changed}, true},
		"a persistent watch":        {events{watch(wire.OpAddWatch, wire.CodeOK), changed}, true},
		"a configuration watch":     {events{request(traffic.Step{Op: wire.OpGetData, Path: "/zookeeper/config", Watch: true})}, false},
	} {
		s := &Sweep{All: true}
		r := newRecorder(must.Get(s.selections())(t))
		r.observe(&traffic.SessionChange{Timeout: 4 * time.Second})
		for _, event := range c.before {
			r.observe(event)
		}
		r.observe(request(traffic.Step{Op: wire.OpGetChildren, Path: "/last"}))

		var got, want []string
		for _, run := range must.Get(s.newPlan(r, time.Second))(t).runs {
			if run.step.Path == "/last" && (run.rule.Action == fault.ExpireAfter || run.rule.Action == fault.SilenceAfter) {
				got = append(got, run.rule.Text)
			}
		}

		if c.want {
			want = []string{"expire-after getChildren /last at 1", "silence-after 6s getChildren /last at 1"}
		}
		assert.Equal(t, want, got, "rules after %s", name)
	}
}

func TestFaultsBetweenRequestsDoNotCountTowardsTheRunLimit(t *testing.T) {
	var reads []traffic.Step
	for i := range maxRuns / 6 { // a read gets six other faults
		reads = append(reads, traffic.Step{Op: wire.OpGetData, Path: fmt.Sprint("/", i), Watch: true})
	}
	assert.Equal(t, 8*len(reads), len(planFor(t, &Sweep{All: true}, reads...).runs), "planned runs")
}
