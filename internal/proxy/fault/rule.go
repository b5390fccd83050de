// Package fault reads the rules of 'proxy --fault', and decides which requests they disturb.
package fault

import (
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops/wire"
)

// Action is what a rule does.
type Action string

// The actions.
const (
	LoseRequest Action = "lose-request"
	LoseReply   Action = "lose-reply"
	Delay       Action = "delay"
	Error       Action = "error"
	Silence     Action = "silence"
	Expire      Action = "expire"
)

// Rule is an action for some requests.
type Rule struct {
	Text   string
	Action Action
	Time   time.Duration // of Delay and Silence
	Code   wire.Code     // of Error

	ops     []wire.Op     // nil is all but ping and connect
	pattern *pattern.Path // nil is any request
	path    string        // the text of the pattern
	once    bool
	every   int64   // 0 if not given
	chance  float64 // 0 if not given
}

// IsRandom reports whether the seed matters to r.
func (r *Rule) IsRandom() bool { return r.chance > 0 }

// Match returns the step of a request that r is for, or nil. In a multi that is the first such part.
func (r *Rule) Match(request *traffic.Request) *traffic.Step {
	for i := range request.Parts {
		if r.MatchesPart(request, i) {
			return &request.Parts[i]
		}
	}
	if r.hasOp(request.Op) && r.hasPath(request.Path) {
		return &request.Step
	}
	return nil
}

// MatchesPart reports whether r is for a part of a multi or a multiRead.
func (r *Rule) MatchesPart(request *traffic.Request, i int) bool {
	part := &request.Parts[i]
	return (r.hasOp(part.Op) || r.hasOp(request.Op)) && r.hasPath(part.Path)
}

// Nearness says how close a step comes to matching r, for a rule with a typo. It is 0 or more.
func (r *Rule) Nearness(s *traffic.Step) (n int) {
	for n < min(len(r.path), len(s.Path)) && r.path[n] == s.Path[n] {
		n++
	}
	if r.hasOp(s.Op) {
		n += 1 + len(r.path)/2
	}
	return n
}

func (r *Rule) hasOp(op wire.Op) bool {
	if r.ops == nil {
		return op != wire.OpPing && op != wire.OpCreateSession
	}
	return slices.Contains(r.ops, op)
}

func (r *Rule) hasPath(path string) bool { return r.pattern == nil || r.pattern.Match(path) }
