package sweep

import (
	"cmp"
	"regexp"
	"strings"
	"sync"
	"unicode"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// target identifies a request of the baseline in later runs, by its operation, path pattern and occurrence. Its
// position among all requests would not do, because polling and background reads shift that position.
type target struct {
	baseline *recorder
	request  *traffic.Request
	step     *traffic.Step // the request itself, or the selected operation of a multi
	selector *fault.Rule   // the sweep's rule, which has no frequency
	rule     *fault.Rule   // fires only on this request

	byPosition bool // any request that the sweep selects counts as the intended one

	// These fields are set by widen.
	renamed    map[operation]*fault.Rule // matches the other names of an operation whose path changes between runs
	seenShapes map[operation]bool        // the shapes of earlier runs, in which a new random name cannot occur
}

// operation is the part of a step that usually stays the same between runs.
type operation struct {
	op      wire.Op
	pattern string
	watch   bool
}

func operationOf(step traffic.Step) operation {
	return operation{step.Op, patternFor(step.Path), step.Watch}
}

// operations returns the distinct operations of requests, including those inside a multi, with one step for each.
func operations(requests ...*traffic.Request) map[operation]traffic.Step {
	all := make(map[operation]traffic.Step)
	for _, request := range requests {
		for _, step := range append([]traffic.Step{request.Step}, request.Parts...) {
			all[operationOf(step)] = step
		}
	}
	return all
}

// shape returns o without the digits in its path.
func (o operation) shape() operation {
	o.pattern = strings.Join(strings.FieldsFunc(o.pattern, unicode.IsDigit), "")
	return o
}

func newTarget(baseline *recorder, request *traffic.Request, selector *fault.Rule) target {
	t := target{baseline: baseline, request: request, step: selector.Match(request), selector: selector}
	// Different multis often start with the same check, so a write identifies a multi better. An error rule keeps
	// its first match, because that is the operation that fails.
	for i, part := range request.Parts {
		if traffic.IsWrite(part.Op) && selector.MatchesPart(request, i) && selector.Action != fault.Error {
			t.step = &request.Parts[i]
			break
		}
	}
	t.setPattern(patternFor(t.step.Path))
	return t
}

func (t *target) setPattern(text string) {
	// If the user has named this znode, its name is not generated.
	if t.selector.Pattern() == pattern.Escape(t.step.Path) {
		text = t.selector.Pattern()
	}
	rule, err := t.selector.For(t.step.Op, text)
	// A rule cannot name an unknown operation or an invalid path. In a multi, the narrower rule must still affect
	// the same operations.
	if err != nil || rule.Match(t.request) != t.step || (rule.Action == fault.Error && t.request.Op == wire.OpMultiRead) {
		rule = t.selector
	}
	t.rule = rule.At(t.baseline.occurrence(rule, t.request))
}

// selectByPosition stops comparing paths between runs. If the target was the third request that matched the sweep's
// rule in the run without faults, the fault now hits the third match of each run.
func (t *target) selectByPosition() {
	t.byPosition, t.rule = true, t.selector.At(t.baseline.occurrence(t.selector, t.request))
}

// is reports whether hit, the request on which t.rule fired, is the intended request. hit may be nil.
//
// A run that hits another request counts as missed. Unless t is selected by position, hit must have the same
// operations and path patterns as the original, and must set a watch if and only if the original did.
func (t *target) is(hit *traffic.Request) bool {
	if hit == nil || t.selector.Match(hit) == nil {
		return false
	}
	actsOnReply := t.rule.Action == fault.LoseReply || t.rule.Action == fault.Delay || t.rule.Action.FollowsReply()
	if actsOnReply && hit.Writes() && isRejected(hit) && !isRejected(t.request) {
		return false // a rejected write changes nothing, so this says nothing about a write that is applied
	}
	if t.byPosition {
		return selection{rule: t.selector}.selects(hit)
	}

	// Compare sets of operations, because the size and order of a batch may vary.
	wanted := operations(t.request)
	found := make(map[operation]bool)
	before := operations(t.baseline.requests...)
	for got, step := range operations(hit) {
		_, expected := wanted[got]
		_, existed := before[got]
		if expected {
			found[got] = true
		}

		for want, rule := range t.renamed {
			// A number may change only once, as the time of day does. Any other name must keep changing, or it
			// could come from another branch of the program.
			generated := got.shape() == want.shape() || !t.seenShapes[got.shape()]
			if !existed && generated && got.watch == want.watch && rule.Match(&traffic.Request{Step: step}) != nil {
				found[want], expected = true, true
			}
		}
		if !expected {
			return false
		}
	}

	return len(found) == len(wanted)
}

func isRejected(request *traffic.Request) bool {
	return request.Answered && request.Code != wire.CodeOK
}

// widen allows for random names that patternFor does not recognize, such as process IDs. If a run lacks one of the
// target's paths but has a similar new path, the parts in which the two differ become wildcards.
func (t *target) widen(missed *recorder) {
	if t.renamed == nil {
		t.renamed, t.seenShapes = make(map[operation]*fault.Rule), make(map[operation]bool)
	}

	absent, added := operations(t.request), operations(missed.requests...)
	for o := range added {
		t.seenShapes[o.shape()] = true
		delete(absent, o)
	}
	for o := range operations(t.baseline.requests...) {
		t.seenShapes[o.shape()] = true
		delete(added, o)
	}

	literals := func(text string) int { return len(text) - strings.Count(text, "*") }
	for want := range absent {
		var best string
		for other := range added {
			merged := mergePatterns(want.pattern, other.pattern)
			if other.op == want.op && cmp.Or(literals(merged)-literals(best), cmp.Compare(merged, best)) > 0 {
				best = merged
			}
		}
		if rule, err := t.selector.For(want.op, best); best != "" && err == nil {
			t.renamed[want] = rule
		}
	}

	if rule := t.renamed[operationOf(*t.step)]; rule != nil {
		t.setPattern(rule.Pattern())
	}
}

// mergePatterns returns a pattern that matches the paths of both a and b, or "" if their depths differ. It keeps
// the common words at both ends of a name, as in "worker-*-result".
func mergePatterns(a, b string) string {
	names, others := strings.Split(a, "/"), strings.Split(b, "/")
	if len(names) != len(others) {
		return ""
	}

	for i, name := range names {
		if name == others[i] {
			continue
		}

		const separators = "-_.:@"
		other := others[i]
		prefix := ""
		suffix := ""
		for j, r := range name {
			if strings.ContainsRune(separators, r) && strings.HasPrefix(other, name[:j+1]) {
				prefix = name[:j+1]
			} else if strings.ContainsRune(separators, r) && strings.HasSuffix(other[len(prefix):], name[j:]) {
				suffix = name[j:]
				break
			}
		}
		names[i] = prefix + "*" + suffix
	}
	return strings.Join(names, "/")
}

// generatedName matches the parts of a path that usually differ between runs: UUIDs, long hexadecimal and base32
// strings, and sequence numbers or timestamps. Adjacent parts form one match, because "**" has another meaning.
var generatedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`([[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|[A-Z2-7]{26}|[[:xdigit:]]{14,}|\d{10,})+`)
})

// patternFor returns a glob pattern that matches path, and the path's equivalents in other runs.
func patternFor(path string) string {
	path = cmp.Or(strings.TrimSuffix(path, "/"), path) // the path of a sequential create may end in a slash
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) { // a space would end the pattern in a rule
			return '?'
		}
		return r
	}, generatedName().ReplaceAllString(pattern.Escape(path), "*"))
}
