package fault

import (
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/localcluster/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
)

// keptFaults is how many of the last faults a report lists.
const keptFaults = 60

// Injector applies rules to the requests of all connections.
type Injector struct {
	mu     sync.Mutex
	rules  []*ruleState
	recent []Fault
}

// Tally is what a rule has done.
type Tally struct {
	Rule           *Rule
	Matched, Fired int64
}

type ruleState struct {
	Tally

	random *rand.Rand // each rule has its own, so that its n-th match has the same fate in every run
}

// Fault is one use of a rule.
type Fault struct {
	traffic.Origin

	Rule  *Rule
	Match int64 // 1 for the first request that the rule has matched
	Op    wire.Op
	Path  string
}

// NewInjector returns an injector whose choices depend only on the seed and on the order of the matching requests.
func NewInjector(rules []*Rule, seed uint64) *Injector {
	in := &Injector{}
	for i, r := range rules {
		in.rules = append(in.rules, &ruleState{Tally{Rule: r}, rand.New(rand.NewPCG(seed, uint64(i)))})
	}
	return in
}

// Choose returns the first rule that disturbs a request, or nil. Later rules do not count that request.
func (in *Injector) Choose(request *traffic.Request) *Rule {
	for _, state := range in.rules {
		if step := state.Rule.Match(request); step != nil && in.countMatch(state, request.Origin, step) {
			return state.Rule
		}
	}
	return nil
}

// countMatch reports whether the rule fires.
func (in *Injector) countMatch(state *ruleState, origin traffic.Origin, step *traffic.Step) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	state.Matched++
	switch r := state.Rule; {
	case r.once && state.Fired > 0, r.every > 0 && state.Matched%r.every != 0, r.chance > 0 && state.random.Float64() >= r.chance:
		return false
	}
	state.Fired++
	in.recent = append(in.recent[max(0, len(in.recent)+1-keptFaults):], Fault{origin, state.Rule, state.Matched, step.Op, step.Path})
	return true
}

// Report is what the rules have done.
type Report struct {
	Tallies []Tally
	Total   int64
	Recent  []Fault // the last ones, oldest first
}

// Report returns what has happened so far.
func (in *Injector) Report() Report {
	in.mu.Lock()
	defer in.mu.Unlock()
	r := Report{Recent: slices.Clone(in.recent)}
	for _, state := range in.rules {
		r.Tallies = append(r.Tallies, state.Tally)
		r.Total += state.Fired
	}
	return r
}
