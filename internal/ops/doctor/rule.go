// Package doctor finds current and impending problems in an ensemble's servers, configuration, clients and
// znodes. It changes nothing.
//
// Call [Ask] to collect data from the servers, and then [Examine] to get a [Report] of findings. [Rules]
// lists the checks. [Servers.Lost] predicts the effect of losing servers.
//
// Examine scans the tree once for all rules and does not hold it in memory. The rules are defined by topic in
// the *_rules.go files.
package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/wire"
)

// Severity is the importance of a finding.
type Severity int

// Severity levels, from least to most severe.
const (
	Info     Severity = iota // good to know
	Warning                  // causes minor problems now, or will cause problems later
	Critical                 // clients fail, or are about to
)

// String returns "info", "warning" or "critical".
func (s Severity) String() string { return [...]string{"info", "warning", "critical"}[s] }

// MarshalText returns the result of [Severity.String].
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses "info", "warning" or "critical".
func (s *Severity) UnmarshalText(text []byte) error {
	for _, known := range []Severity{Info, Warning, Critical} {
		if known.String() == string(text) {
			*s = known
			return nil
		}
	}
	return fmt.Errorf("%q is not a severity", text)
}

// Rule describes one check.
type Rule struct {
	ID           string
	Severity     Severity
	Looks        string // description of the data that the rule inspects
	condition    string // describes when the rule fires; %s stands for the limit
	limit        int64
	formatLimit  func(int64) string // formats limit for use in condition
	Source       string             // reference or rationale for the threshold
	Advice       string             // suggested fix
	hint         hints.Hint         // template for Advice if it suggests a command; takes the finding's path
	Deep         bool               // needs an extra request per znode, so it runs only with Options.Deep
	requiredData []string           // required server data, as named in health.Unseen.What

	// adviseOn, if set, returns advice that fits the evidence about a finding's subject, or "" to use Advice.
	adviseOn func(s *Servers, subject string) string

	// At most one of these check functions is set. Its int64 argument is limit. It returns the evidence, which is
	// empty if there is no problem.
	checkZnode    func(*examination, *znode, int64) string
	checkParent   func(*examination, *parentZnode, int64) string // called after the children were visited
	checkACL      func([]wire.ACL) string
	checkEnsemble func(*examination, int64) []evidence
}

// evidence describes a problem that a rule found. subject is a path, a server, a client, or "" for the whole
// ensemble.
type evidence struct{ subject, description string }

// Threshold describes the condition under which the rule reports a finding.
func (r *Rule) Threshold() string {
	if r.formatLimit == nil {
		return r.condition
	}
	return fmt.Sprintf(r.condition, r.formatLimit(r.limit))
}

// adviceFor returns the suggested fix for a finding. If subject is a znode path, it is inserted into the
// suggested command.
func (r *Rule) adviceFor(subject string) string {
	switch {
	case r.hint == "":
		return r.Advice
	case strings.HasPrefix(subject, "/"):
		return r.hint.With(subject)
	}
	return r.hint.With()
}

// Rules returns all rules, grouped by topic.
func Rules() []Rule {
	rules := slices.Concat(serverRules, certificateRules, clientRules, znodeRules, capacityRules, lockRules)
	for i := range rules {
		rules[i].Advice = rules[i].adviceFor("")
	}
	return rules
}

// Find returns the rule with the given ID, or nil if there is none.
func Find(id string) *Rule {
	rules := Rules()
	i := slices.IndexFunc(rules, func(r Rule) bool { return r.ID == id })
	if i < 0 {
		return nil
	}
	return &rules[i]
}
