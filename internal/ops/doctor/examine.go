package doctor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Options configures [Examine] and [ExamineServers].
type Options struct {
	Root      string    // the subtree to examine; "" is "/"
	Deep      bool      // also apply the rules that need an extra request per znode
	MaxBuffer int       // the servers' jute.maxbuffer; 0 is [ops.MaxRequest]
	Now       time.Time // reference time for ages; zero means the current time
	Known     []Finding // baseline findings from an earlier run, which are not reported again

	// InLine returns the children of path that are lock contenders (holders or waiters). If it is nil, the
	// lock rules find nothing.
	InLine func(path string, children []string) ([]string, error)
}

// Finding is a problem detected by a rule.
type Finding struct {
	Rule      string   `json:"rule"`
	Severity  Severity `json:"severity"`
	Where     string   `json:"where"` // a path, a server or a client; "" is the ensemble
	Evidence  string   `json:"evidence"`
	Threshold string   `json:"threshold"`
	Source    string   `json:"source"`
	Advice    string   `json:"advice"`
	More      int      `json:"more,omitempty"` // set on the last finding of a rule: the number of omitted ones
}

// maxFindingsPerRule is how many findings of a rule are kept.
const maxFindingsPerRule = 1000

// Report is the result of an examination.
type Report struct {
	Findings  []Finding   `json:"findings"` // the worst first
	Znodes    int         `json:"znodes"`   // the number of examined znodes
	Unchecked []Unchecked `json:"unchecked,omitempty"`
}

// Unchecked lists rules that could not be checked because some servers did not provide the data.
type Unchecked struct {
	Rules   []string `json:"rules"`
	Servers []string `json:"servers"`
	Words   []string `json:"words"` // the four-letter words that got no answer
	Why     string   `json:"why"`
}

// Worst returns the highest severity of the findings; Info if there are none.
func (r *Report) Worst() Severity {
	worst := Info
	for _, f := range r.Findings {
		worst = max(worst, f.Severity)
	}
	return worst
}

// examination is the state of one doctor run: the data that the rules inspect and the findings so far.
type examination struct {
	Options

	servers             *Servers
	rules               []Rule
	findingsByRule      map[string][]Finding // by rule
	baseline            map[[2]string]bool   // baseline findings, keyed by rule ID and Finding.Where
	truncatedInBaseline map[string]bool      // rules whose baseline was truncated; all their findings count as known

	znodes   int
	sessions map[int64]*sessionEphemerals

	quotas       []ops.Quota
	unreadQuotas []Unchecked

	writes writeTiming
}

func newExamination(servers *Servers, o Options) *examination {
	if o.Now.IsZero() {
		o.Now = time.Now()
	}
	o.MaxBuffer = cmp.Or(o.MaxBuffer, ops.MaxRequest)

	s := &examination{
		Options:             o,
		servers:             servers,
		rules:               Rules(),
		findingsByRule:      make(map[string][]Finding),
		baseline:            make(map[[2]string]bool),
		truncatedInBaseline: make(map[string]bool),
		sessions:            make(map[int64]*sessionEphemerals),
	}
	for _, f := range o.Known {
		s.baseline[[2]string{f.Rule, f.Where}] = true
		s.truncatedInBaseline[f.Rule] = s.truncatedInBaseline[f.Rule] || f.More > 0
	}
	return s
}

// ExamineServers applies only the rules that do not read znodes. Use it when no session can be opened.
func ExamineServers(servers *Servers, o Options) *Report {
	return newExamination(servers, o).applyFinalRules()
}

// Examine applies all rules to an ensemble. If some znodes cannot be read, it returns a report on the rest
// together with an [ops.Failures] error. To time writes, it opens one more session with the settings that were
// passed to [Ask], and stops before the deadline that Ask had.
func Examine(ctx context.Context, conn *ops.Conn, servers *Servers, o Options) (*Report, error) {
	s := newExamination(servers, o)
	err := s.walk(ctx, conn)
	if _, partial := err.(ops.Failures); err != nil && !partial { //nolint:errorlint // walk returns it bare
		return nil, err
	}
	if err := s.readQuotas(ctx, conn); err != nil {
		return nil, err
	}

	// The writes are timed last, so that they use only the time that the scan has left.
	s.timeWrites(ctx, conn.Server())
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, context.Cause(ctx)
	}
	return s.applyFinalRules(), err
}

// applyFinalRules applies the ensemble-wide rules and returns the report. It must run after any tree scan,
// because the session rules use data that the scan collects.
func (exam *examination) applyFinalRules() *Report {
	for i := range exam.rules {
		if r := &exam.rules[i]; r.checkEnsemble != nil {
			for _, e := range r.checkEnsemble(exam, r.limit) {
				exam.addFinding(r, e.subject, e.description)
			}
		}
	}
	return &Report{Findings: exam.findings(), Znodes: exam.znodes, Unchecked: exam.uncheckedRules()}
}

// addFinding adds a finding, unless the evidence is empty or the finding is in the baseline.
func (exam *examination) addFinding(r *Rule, subject, what string) {
	if what == "" || exam.truncatedInBaseline[r.ID] || exam.baseline[[2]string{r.ID, subject}] {
		return
	}
	found := exam.findingsByRule[r.ID]
	if len(found) == maxFindingsPerRule {
		found[maxFindingsPerRule-1].More++
		return
	}

	advice := r.adviceFor(subject)
	if r.adviseOn != nil {
		advice = cmp.Or(r.adviseOn(exam.servers, subject), advice)
	}
	exam.findingsByRule[r.ID] = append(found, Finding{
		Rule:      r.ID,
		Severity:  r.Severity,
		Where:     subject,
		Evidence:  what,
		Threshold: r.Threshold(),
		Source:    r.Source,
		Advice:    advice,
	})
}

func (exam *examination) findings() []Finding {
	all := []Finding{}
	for _, r := range exam.rules {
		all = append(all, exam.findingsByRule[r.ID]...)
	}
	slices.SortStableFunc(all, func(a, b Finding) int { return int(b.Severity - a.Severity) })
	return all
}
