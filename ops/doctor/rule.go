// Package doctor finds what is wrong with an ensemble, or soon will be: its servers, their configuration
// and clients, and the tree of znodes.
//
// A [Rule] is one thing to look for. The rules are in the files that end with _rules.go, a group in each.
// [Examine] reads the tree once, whatever the number of rules, and keeps no more of it than a few numbers
// for each session. It changes nothing.
package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops/wire"
)

// Severity says how much a finding matters.
type Severity int

// The severities, in order.
const (
	Info     Severity = iota // good to know
	Warning                  // it will hurt, or does a little
	Critical                 // clients fail, or are about to
)

// String returns the severity as people read it.
func (s Severity) String() string { return [...]string{"info", "warning", "critical"}[s] }

// MarshalText writes a severity as [Severity.String] does.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads a severity.
func (s *Severity) UnmarshalText(text []byte) error {
	for _, known := range []Severity{Info, Warning, Critical} {
		if known.String() == string(text) {
			*s = known
			return nil
		}
	}
	return fmt.Errorf("%q is not a severity", text)
}

// Rule is one check. One of its functions is set: it gets the rule's limit and returns the evidence, or
// nothing if all is well.
type Rule struct {
	ID       string
	Severity Severity
	Looks    string // what it looks at
	when     string // the condition for a finding; %s stands for the limit
	limit    int64
	show     func(int64) string // writes the limit
	Source   string             // what the threshold follows from
	Advice   string             // what to do
	hint     hints.Hint         // the source of Advice, if that names a command; its one value is the path of a finding
	Deep     bool               // it needs a request for each znode
	needs    []string           // the words that servers have to answer for it

	znode    func(*examination, *znode, int64) string
	folder   func(*examination, *folder, int64) string // after its children
	acl      func([]wire.ACL) string
	ensemble func(*examination, int64) []evidence
}

// evidence is what a rule has found, and where: at a path, a server or a client, or "".
type evidence struct{ where, what string }

// Threshold says when the rule fires.
func (r *Rule) Threshold() string {
	if r.show == nil {
		return r.when
	}
	return fmt.Sprintf(r.when, r.show(r.limit))
}

// adviceAt returns the advice for a finding. It has the place of the finding in it, if that is a path.
func (r *Rule) adviceAt(where string) string {
	switch {
	case r.hint == "":
		return r.Advice
	case strings.HasPrefix(where, "/"):
		return r.hint.With(where)
	}
	return r.hint.With()
}

// Rules returns all rules, by their groups.
func Rules() []Rule {
	rules := slices.Concat(serverRules, certificateRules, clientRules, znodeRules, lockRules)
	for i := range rules {
		rules[i].Advice = rules[i].adviceAt("")
	}
	return rules
}

// Find returns the rule with an ID, or nil.
func Find(id string) *Rule {
	rules := Rules()
	i := slices.IndexFunc(rules, func(r Rule) bool { return r.ID == id })
	if i < 0 {
		return nil
	}
	return &rules[i]
}
