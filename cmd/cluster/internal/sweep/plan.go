package sweep

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
)

// defaultRules are the fault rules that --sweep uses if none is given. To a client, a lost read request looks
// the same as a lost reply, so only writes need both faults.
var defaultRules = []string{"lose-reply", "lose-request write"}

// maxRuns is the maximum number of runs in a sweep. A larger sweep is rejected.
const maxRuns = 1000

// A run with a fault may take slowdownFactor times as long as the baseline (the initial run without faults),
// plus reconnectTime.
const (
	slowdownFactor = 5
	reconnectTime  = 10 * time.Second
)

// Plan lists the runs of a sweep.
type Plan struct {
	Requests int           // number of requests that get at least one fault
	Estimate time.Duration // total time if every run takes as long as the baseline
	Timeout  time.Duration // time limit of each run

	runs []plannedRun
}

// Runs returns the number of planned runs. It does not count the baseline, or the reruns that confirm a
// failure.
func (p *Plan) Runs() int { return len(p.runs) }

// String summarizes the plan in one line for the user.
func (p *Plan) String() string {
	return fmt.Sprintf("injecting faults into %s, one fault at a time, which takes %s of the command (about %v, time limit %v per run)",
		plural(p.Requests, "request"), plural(p.Runs(), "run"), max(p.Estimate.Round(time.Second), time.Second), p.Timeout)
}

// plannedRun is one run of the command, with a fault injected into a single request.
type plannedRun struct {
	rule    *fault.Rule // fires only on its Nth matching request ("at N")
	request faultTarget // the Nth matching request in the baseline
}

// faultTarget identifies a request that a rule matches. For a multi, it is the matching operation inside it.
type faultTarget struct {
	op   wire.Op
	path string
}

// isSkipped reports whether the sweep injects no fault into t. It skips a client library's housekeeping
// (closeSession and requests under /zookeeper), unless the rule selects it explicitly.
func (t faultTarget) isSkipped(rule *fault.Rule) bool {
	return (t.op == wire.OpCloseSession && !rule.HasOperations()) || (isSystemPath(t.path) && !isSystemPath(rule.Pattern()))
}

func isSystemPath(path string) bool { return strings.HasPrefix(path+"/", "/zookeeper/") }

// matchedRequest is a request from the baseline run that a rule matches.
type matchedRequest struct {
	faultTarget

	arrived time.Time
}

// ruleMatches holds the matches of one rule. It includes skipped requests, because "at N" counts them.
type ruleMatches struct {
	rule      *fault.Rule
	mustMatch bool
	matches   []matchedRequest
}

// recorder collects the requests of the baseline. Its results may be read after the proxy is closed.
type recorder struct {
	mu               sync.Mutex
	rules            []*ruleMatches
	totalRequests    int // all requests, including connects and pings
	targetedRequests int // requests that get at least one fault
	runCount         int
	sessionTimeout   time.Duration // longest timeout of any session
	hasEphemerals    bool
}

func newRecorder(rules []*fault.Rule, withDefaults bool) (*recorder, error) {
	r := &recorder{}
	for _, rule := range rules {
		r.addRule(rule, true)
	}
	if withDefaults {
		for _, text := range defaultRules {
			rule, err := fault.Parse(text)
			if err != nil {
				return nil, err
			}
			r.addRule(rule, false)
		}
	}
	return r, nil
}

func (r *recorder) addRule(rule *fault.Rule, required bool) {
	if !slices.ContainsFunc(r.rules, func(m *ruleMatches) bool { return m.rule.Text == rule.Text }) {
		r.rules = append(r.rules, &ruleMatches{rule: rule, mustMatch: required})
	}
}

func (r *recorder) observe(event traffic.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch e := event.(type) {
	case *traffic.SessionChange:
		r.sessionTimeout = max(r.sessionTimeout, e.Timeout)
	case *traffic.Request:
		r.addRequest(e)
	}
}

func (r *recorder) addRequest(request *traffic.Request) {
	r.totalRequests++
	r.hasEphemerals = r.hasEphemerals || isEphemeral(request.Step) || slices.ContainsFunc(request.Parts, isEphemeral)
	runsBefore := r.runCount
	for _, m := range r.rules {
		step := m.rule.Match(request)
		if step == nil {
			continue
		}
		t := faultTarget{step.Op, step.Path}
		if !t.isSkipped(m.rule) {
			r.runCount++
		}
		if r.runCount <= maxRuns { // a larger sweep will be rejected, so stop storing matches and only count them
			m.matches = append(m.matches, matchedRequest{t, request.Time.Add(-request.Latency)})
		}
	}
	if r.runCount > runsBefore {
		r.targetedRequests++
	}
}

func isEphemeral(step traffic.Step) bool { return strings.Contains(step.Mode, "ephemeral") }

// timeLimit returns the time after which a run counts as hanging, given the duration of the baseline.
func (r *recorder) timeLimit(baseline time.Duration) time.Duration {
	var longestFault time.Duration
	for _, m := range r.rules {
		longestFault = max(longestFault, m.rule.Time)
	}
	limit := slowdownFactor*baseline + reconnectTime + longestFault
	if r.hasEphemerals { // correct code may have to wait until an abandoned session expires
		limit += r.sessionTimeout
	}
	return limit.Round(time.Second)
}

// planRuns returns one run for each rule and matching request, or an error if the sweep would be empty or too
// large.
func (r *recorder) planRuns() ([]plannedRun, error) {
	if r.runCount > maxRuns {
		return nil, &failure.UsageError{
			Reason: fmt.Sprintf("--sweep runs the command once for each combination of a request and a fault, so it would need %d runs for %d requests, but the limit is %d runs", r.runCount, r.targetedRequests, maxRuns),
			Hint:   "select fewer requests with a rule such as --sweep='lose-reply write /app/**', or connect setup code to $ZOOCTL_DIRECT_SERVERS, which bypasses fault injection",
		}
	}
	var all []plannedRun
	for _, m := range r.rules {
		trials := m.planRuns()
		if len(trials) == 0 && m.mustMatch && r.totalRequests > 0 {
			return nil, &failure.UsageError{
				Reason: fmt.Sprintf("--sweep %q matched no request of the command", m.rule.Text),
				Hint:   "a pattern must match the whole path, including any chroot",
			}
		}
		all = append(all, trials...)
	}
	if len(all) == 0 {
		return nil, &failure.UsageError{
			Reason: "--sweep found no request to inject a fault into: the command sent none through the fault-injection proxy",
			Hint:   "the code under test must connect to $ZK_HOSTS or $ZOOCTL_SERVERS",
		}
	}
	return all, nil
}

func (m *ruleMatches) planRuns() (trials []plannedRun) {
	// Sort by arrival. The proxy reports requests in order of completion, but "at N" counts them as they
	// arrive.
	slices.SortStableFunc(m.matches, func(a, b matchedRequest) int { return a.arrived.Compare(b.arrived) })
	for i, request := range m.matches {
		if !request.isSkipped(m.rule) {
			trials = append(trials, plannedRun{m.rule.At(int64(i + 1)), request.faultTarget})
		}
	}
	return trials
}
