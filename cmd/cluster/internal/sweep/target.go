package sweep

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops/wire"
)

// target identifies a request of the baseline in later runs, by its operation, path pattern and occurrence. Its
// position among all requests would not do, because polling and background reads shift that position.
type target struct {
	baseline *recorder
	request  *traffic.Request
	step     *traffic.Step // the request itself, or the selected operation of a multi
	selector *fault.Rule   // the sweep's rule, which has no frequency
	rule     *fault.Rule   // fires only on this request

	// stablePatterns is set by widen. It holds the path patterns of earlier runs, in which a new random name
	// cannot occur.
	stablePatterns map[string]bool
}

func newTarget(baseline *recorder, request *traffic.Request, selector *fault.Rule) target {
	t := target{baseline: baseline, request: request, step: selector.Match(request), selector: selector}
	t.setPattern(patternFor(t.step.Path))
	return t
}

func (t *target) setPattern(text string) {
	rule, err := t.selector.For(t.step.Op, text)
	// A rule cannot name an unknown operation or an invalid path. In a multi, the narrower rule must still affect
	// the same operations.
	if err != nil || rule.Match(t.request) != t.step || (rule.Action == fault.Error && t.request.Op == wire.OpMultiRead) {
		rule = t.selector
	}
	t.rule = rule.At(t.baseline.occurrence(rule, t.request))
}

// is reports whether hit, the request on which t.rule fired, is the intended request. hit may be nil.
func (t *target) is(hit *traffic.Request) bool {
	if hit == nil || hit.Op != t.request.Op {
		return false
	}
	if t.rule.Action == fault.LoseReply && hit.Writes() && isRejected(hit) && !isRejected(t.request) {
		return false // retrying a rejected write is harmless, so this says nothing about a write that is applied
	}
	step := t.rule.Match(hit)
	got := patternFor(step.Path)
	return step.Op == t.step.Op && (got == patternFor(t.step.Path) || (t.stablePatterns != nil && !t.stablePatterns[got]))
}

func isRejected(request *traffic.Request) bool {
	return request.Answered && request.Code != wire.CodeOK
}

// widen allows for random names that patternFor does not recognize, such as process IDs. If a run lacks the
// target's path but has a similar new path, the components in which the two differ become wildcards.
func (t *target) widen(missed *recorder) {
	want, before, now := patternFor(t.step.Path), t.baseline.patterns(t.step.Op), missed.patterns(t.step.Op)
	if now[want] {
		return
	}
	var best string
	literals := func(text string) int { return len(text) - strings.Count(text, "*") }
	for _, other := range slices.Sorted(maps.Keys(now)) {
		if merged := mergePatterns(want, other); !before[other] && literals(merged) > literals(best) {
			best = merged
		}
	}
	if best != "" {
		maps.Copy(before, now)
		t.stablePatterns = before
		t.setPattern(best)
	}
}

// mergePatterns returns a pattern that matches the paths of both a and b, or "" if their depths differ. It keeps
// a common prefix that ends in a separator, as in "worker-*".
func mergePatterns(a, b string) string {
	names, others := strings.Split(a, "/"), strings.Split(b, "/")
	if len(names) != len(others) {
		return ""
	}
	for i, name := range names {
		if name == others[i] {
			continue
		}
		names[i] = "*"
		if prefix := name[:strings.IndexAny(name, "-_")+1]; strings.HasPrefix(others[i], prefix) {
			names[i] = prefix + "*"
		}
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
