package fault

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

// maxRecentFaults is the number of recent faults that a report lists.
const maxRecentFaults = 60

// maxFaultsPerRule is the number of recent faults that [Injector.Faults] returns.
const maxFaultsPerRule = 10

// Injector decides which fault rule, if any, applies to each request, and counts how often the rules match
// and fire. It is shared by all connections of a proxy and is safe for concurrent use.
type Injector struct {
	seed uint64

	mu          sync.Mutex
	rules       []*ActiveRule // copy-on-write, so that matching needs no lock
	rulesAdded  uint64
	totalFaults int64
	recent      []Fault
}

// ActiveRule is a rule that has been added to an Injector, with its counters.
type ActiveRule struct {
	Rule *Rule

	ctx        context.Context
	tookEffect chan struct{}
	markEffect func()

	// The following fields are guarded by Injector.mu.
	tally        Tally
	recent       []Fault
	removed      bool
	sawRejection bool       // a "lose-reply … once" rule has let the reply to a rejected write pass
	random       *rand.Rand // one generator per rule, so that the nth match has the same outcome in every run
}

// TookEffect returns a channel that is closed when the proxy has first carried out the rule's fault.
func (a *ActiveRule) TookEffect() <-chan struct{} { return a.tookEffect }

// MarkEffect records that the proxy has carried out the rule's fault, by closing the channel that TookEffect
// returns. It may be called repeatedly.
func (a *ActiveRule) MarkEffect() { a.markEffect() }

// Context returns the context that the rule was added with.
func (a *ActiveRule) Context() context.Context { return a.ctx }

// Fault records one firing of a rule.
type Fault struct {
	traffic.Origin

	Rule  *Rule
	Match int64 // position of the request among the rule's matches, starting at 1
	Op    wire.Op
	Path  string
}

// NewInjector returns an injector whose choices depend only on the seed and on the order of the matching requests.
func NewInjector(rules []*Rule, seed uint64) *Injector {
	in := &Injector{seed: seed}
	for _, r := range rules {
		in.Add(r)
	}
	return in
}

// Add appends a rule. It applies immediately, including to open connections.
func (in *Injector) Add(r *Rule) *ActiveRule { return in.AddContext(context.Background(), r) }

// AddContext is like [Injector.Add]. When ctx is done, the rule stops matching, and its delays, silences
// and outages are cut short.
func (in *Injector) AddContext(ctx context.Context, r *Rule) *ActiveRule {
	in.mu.Lock()
	defer in.mu.Unlock()
	a := &ActiveRule{Rule: r, ctx: ctx, tally: Tally{Rule: r}, tookEffect: make(chan struct{}), random: rand.New(rand.NewPCG(in.seed, in.rulesAdded))}
	a.markEffect = sync.OnceFunc(func() { close(a.tookEffect) })
	in.rulesAdded++
	in.rules = append(slices.Clip(in.rules), a)
	return a
}

// Remove removes a rule and returns its counters. A fault that is in progress continues.
func (in *Injector) Remove(a *ActiveRule) Tally {
	in.mu.Lock()
	defer in.mu.Unlock()
	a.removed = true
	in.rules = slices.DeleteFunc(slices.Clone(in.rules), func(other *ActiveRule) bool { return other == a })
	return a.tally
}

// Tally returns the rule's current counters.
func (in *Injector) Tally(a *ActiveRule) Tally {
	in.mu.Lock()
	defer in.mu.Unlock()
	return a.tally
}

// Faults returns the rule's most recent faults, oldest first.
func (in *Injector) Faults(a *ActiveRule) []Fault {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(a.recent)
}

// Choice is the injector's decision about an incoming request.
type Choice struct {
	Active *ActiveRule // the rule to apply, or nil

	awaitingReply []match
}

// match is a rule that matched a request, and the fault to record if the rule fires.
type match struct {
	active *ActiveRule
	fault  Fault
}

// AwaitsReply reports whether [Injector.ChooseAtReply] may still decide to drop the reply.
func (c *Choice) AwaitsReply() bool { return len(c.awaitingReply) > 0 }

// Choose finds the first rule that fires for a request. Later rules do not count the request as a match,
// except those with "at N".
func (in *Injector) Choose(request *traffic.Request) (c Choice) {
	in.mu.Lock()
	rules := in.rules
	in.mu.Unlock()
	for i, a := range rules {
		if step := a.Rule.Match(request); step != nil && in.countMatch(&c, a, request, step) {
			in.countShadowedMatches(rules[i+1:], request)
			break
		}
	}
	return c
}

// countShadowedMatches counts request as a match of the given "at N" rules, although an earlier rule has
// already fired for it. Otherwise a rule "at 2" that follows a rule "at 1" would fire on the third request.
func (in *Injector) countShadowedMatches(rules []*ActiveRule, request *traffic.Request) {
	for _, a := range rules {
		if a.Rule.atMatch > 0 && a.Rule.Match(request) != nil {
			in.mu.Lock()
			a.tally.Matched++
			in.mu.Unlock()
		}
	}
}

// countMatch counts a match, and adds the rule to c if it is due to fire. It reports whether later rules
// should be skipped.
func (in *Injector) countMatch(c *Choice, a *ActiveRule, request *traffic.Request, step *traffic.Step) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if a.removed || a.ctx.Err() != nil {
		return false
	}

	r, t := a.Rule, &a.tally
	t.Matched++
	if (r.once && t.HasFired()) || !r.isDue(t.Matched) || (r.probability > 0 && a.random.Float64() >= r.probability) {
		return false
	}

	m := match{a, Fault{request.Origin, r, t.Matched, step.Op, step.Path}}
	if r.once && r.Action == LoseReply && request.Writes() {
		c.awaitingReply = append(c.awaitingReply, m)
		// A rule that waits through rejected writes must not hide them from the later rules for ever.
		return !a.sawRejection
	}

	in.fire(m)
	c.Active = a
	return true
}

// ChooseAtReply returns the "lose-reply … once" rule that drops the reply to a write, or nil.
//
// Such a rule is meant to lose the reply to a write that was applied, so it lets the reply to a rejected
// write pass.
func (in *Injector) ChooseAtReply(c *Choice, rejected bool) *ActiveRule {
	in.mu.Lock()
	defer in.mu.Unlock()

	for _, m := range c.awaitingReply {
		if rejected {
			m.active.sawRejection = true
		} else if !m.active.removed && !m.active.tally.HasFired() {
			in.fire(m)
			return m.active
		}
	}
	return nil
}

// fire records that a rule fired. The caller must hold in.mu.
func (in *Injector) fire(m match) {
	m.active.tally.Fired++
	m.active.recent = append(m.active.recent[max(0, len(m.active.recent)+1-maxFaultsPerRule):], m.fault)
	in.totalFaults++
	in.recent = append(in.recent[max(0, len(in.recent)+1-maxRecentFaults):], m.fault)
}

// Report returns the current counters and the most recent faults.
func (in *Injector) Report() Report {
	in.mu.Lock()
	defer in.mu.Unlock()
	r := Report{Total: in.totalFaults, Recent: slices.Clone(in.recent)}
	for _, a := range in.rules {
		r.Tallies = append(r.Tallies, a.tally)
	}
	return r
}
