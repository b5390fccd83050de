// Package fault parses the rules of 'proxy --fault' and decides which requests they apply to.
package fault

import (
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// Action is the kind of fault that a rule injects.
type Action string

// The actions that a rule can specify:
//   - LoseRequest closes the connection without forwarding the request.
//   - LoseReply forwards the request, and closes the connection instead of delivering the reply.
//   - Disconnect delivers the reply and then closes the connection. For [Rule.Time], the proxy refuses new
//     connections and keeps the session alive.
//   - Delay holds the reply back for [Rule.Time].
//   - Error fails the request with [Rule.Code].
//   - Silence blocks the session's traffic for [Rule.Time], without closing the connection.
//   - Expire closes the session behind the client's back, so that the client finds it expired.
//   - SilenceAfter and ExpireAfter deliver the reply, and then act like Silence and Expire.
const (
	LoseRequest Action = "lose-request"
	LoseReply   Action = "lose-reply"
	Disconnect  Action = "disconnect"
	Delay       Action = "delay"
	Error       Action = "error"
	Silence     Action = "silence"
	Expire      Action = "expire"

	SilenceAfter Action = "silence-after"
	ExpireAfter  Action = "expire-after"
)

// FollowsReply reports whether the fault starts only after the client has been sent the reply.
func (a Action) FollowsReply() bool { return a == Disconnect || a == SilenceAfter || a == ExpireAfter }

// Rule describes a fault and the requests to inject it into.
type Rule struct {
	Text   string
	Action Action
	Time   time.Duration // duration for Delay, Silence, SilenceAfter and Disconnect
	Code   wire.Code     // error code for Error

	actionText  string        // the start of Text: the action and its argument
	ops         []wire.Op     // nil matches all operations except ping and connect
	pattern     *pattern.Path // nil matches any request
	patternText string        // the text of the pattern
	once        bool
	atMatch     int64   // N of "at N": fire only on the Nth match; 0 if not given
	everyNth    int64   // N of "every N": fire on every Nth match; 0 if not given
	probability float64 // P/100 of "P%": fire with this probability; 0 if not given
}

// IsRandom reports whether r fires with a probability, and so depends on the seed.
func (r *Rule) IsRandom() bool { return r.probability > 0 }

// HasFrequency reports whether r ends with "once", "at N", "every N" or a percentage.
func (r *Rule) HasFrequency() bool { return r.once || r.atMatch > 0 || r.everyNth > 0 || r.IsRandom() }

// HasOperations reports whether r lists the operations that it matches.
func (r *Rule) HasOperations() bool { return r.ops != nil }

// Pattern returns the text of r's path pattern, or "".
func (r *Rule) Pattern() string { return r.patternText }

// At returns a copy of r with the frequency "at n". r must not have a frequency.
func (r *Rule) At(n int64) *Rule {
	nth := *r
	nth.Text, nth.atMatch = fmt.Sprint(r.Text, " at ", n), n
	return &nth
}

// For returns a rule that injects the fault of r into the given operation and paths. The pattern may be empty.
func (r *Rule) For(op wire.Op, pathPattern string) (*Rule, error) {
	return Parse(r.actionText + " " + traffic.OpName(op) + " " + pathPattern)
}

// WithDuration returns a copy of r whose fault lasts for d. The action of r must accept a duration.
func (r *Rule) WithDuration(d time.Duration) *Rule {
	timed := *r
	timed.Time, timed.actionText = d, fmt.Sprint(r.Action, " ", d)
	timed.Text = timed.actionText + r.Text[len(r.actionText):]
	return &timed
}

// isDue reports whether "at N" and "every N" allow r to fire on its nth match.
func (r *Rule) isDue(n int64) bool {
	return (r.atMatch == 0 || n == r.atMatch) && (r.everyNth == 0 || n%r.everyNth == 0)
}

// Match returns the operation in request that r matches, or nil. For a multi, it returns the first matching
// operation.
func (r *Rule) Match(request *traffic.Request) *traffic.Step {
	for i := range request.Parts {
		if r.MatchesPart(request, i) {
			return &request.Parts[i]
		}
	}
	if r.matchesOp(request.Op) && r.matchesPath(request.Path) {
		return &request.Step
	}
	return nil
}

// MatchesPart reports whether r matches operation i of a multi or multiRead.
func (r *Rule) MatchesPart(request *traffic.Request, i int) bool {
	part := &request.Parts[i]
	return (r.matchesOp(part.Op) || r.matchesOp(request.Op)) && r.matchesPath(part.Path)
}

// Similarity returns a non-negative score for how close s comes to matching r. It is used to list near misses
// for a rule that may contain a typo.
func (r *Rule) Similarity(s *traffic.Step) (n int) {
	for n < min(len(r.patternText), len(s.Path)) && r.patternText[n] == s.Path[n] {
		n++
	}
	if r.matchesOp(s.Op) {
		n += 1 + len(r.patternText)/2
	}
	return n
}

func (r *Rule) matchesOp(op wire.Op) bool {
	if r.ops == nil {
		return op != wire.OpPing && op != wire.OpCreateSession
	}
	return slices.Contains(r.ops, op)
}

func (r *Rule) matchesPath(path string) bool { return r.pattern == nil || r.pattern.Match(path) }
