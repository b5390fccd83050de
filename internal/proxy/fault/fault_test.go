package fault

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

func mustParse(t *testing.T, text string) *Rule {
	t.Helper()
	r, err := Parse(text)
	require.NoError(t, err, "Parse(%q)", text)
	return r
}

func request(op wire.Op, path string, parts ...traffic.Step) *traffic.Request {
	return &traffic.Request{Op: op, Path: path, Parts: parts}
}

var malformed = map[string]string{
	"":                              "or expire-after, got nothing",
	"drop create":                   `or expire-after, got "drop"`,
	"delay":                         "needs a time",
	"delay create /a":               "needs a time",
	"silence 0":                     "needs a time",
	"disconnect 0":                  "needs a time",
	"disconnect -1s":                "needs a time",
	"disconnect 5x create":          "needs a time",
	"silence -1s":                   "needs a time",
	"error":                         "expected an error code",
	"error ok":                      "NoAuth",
	"error 0":                       "expected an error code",
	"error NoNode ping":             "cannot be used with ping",
	"expire connect":                "cannot be used with connect",
	"expire crate":                  `unknown operation "crate"`,
	"expire create,":                "empty entry",
	"expire multi:create":           `with "create"`,
	"expire create jobs/*":          "must begin with /",
	"expire locks/*":                "must begin with /",
	"expire /locks/":                "PATH/**",
	"expire /a[":                    "is not a pattern",
	"lose-reply closeSession /a":    "has no path",
	"expire /a create":              `unexpected "create"`,
	"expire create delete":          `unexpected "delete"`,
	"expire once every 2":           `unexpected "every"`,
	"expire every":                  "positive integer",
	"expire every 0":                "positive integer",
	"expire every 1s":               "positive integer",
	"expire 0%":                     "the percentage must be",
	"expire 101%":                   "the percentage must be",
	"expire NaN%":                   "the percentage must be",
	"lose-reply create /a 3times":   `unexpected "3times"`,
	"expire at":                     "positive integer, got nothing",
	"expire at 0":                   "positive integer",
	"expire at -1":                  "positive integer",
	"expire at 2nd":                 `got "2nd"`,
	"expire at 9223372036854775808": "out of range",
	"expire at 2 once":              `unexpected "once"`,
}

func TestMalformedRuleIsRejectedWithAnExample(t *testing.T) {
	for text, want := range malformed {
		_, err := Parse(text)
		bad, ok := errors.AsType[*SyntaxError](err)
		require.True(t, ok, "Parse(%q) = %v, want a SyntaxError", text, err)
		assert.Contains(t, bad.Reason, want, "Parse(%q)", text)
		if action := mustParse(t, bad.Example).Action; !strings.Contains(want, "or expire") {
			assert.Regexp(t, "^"+string(action), text, "the example %q must use the rule's action", bad.Example)
		}
	}
}

func TestErrorCodeAcceptsAlternativeSpellings(t *testing.T) {
	for _, word := range []string{"NoNode", "nonode", "NO_NODE", "no-node", "-101"} {
		assert.Equal(t, wire.CodeNoNode, mustParse(t, "error "+word).Code, "error code %s", word)
	}
}

func TestParseAcceptsDisconnectRuleWithOrWithoutDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"disconnect": 0, "disconnect 5%": 0, "disconnect create": 0, "disconnect at 2": 0, "disconnect /a": 0,
		"disconnect 5": 5 * time.Second, "disconnect 1m create /a 5%": time.Minute,
	} {
		assert.Equal(t, want, mustParse(t, text).Time, "duration of %q", text)
	}
}

func TestFaultInjectionRuleSelectsRequestsByOperationAndPath(t *testing.T) {
	multi := request(wire.OpMulti, "", traffic.Step{Op: wire.OpCheck, Path: "/a"}, traffic.Step{Op: wire.OpCreate2, Path: "/b/c"})
	for _, k := range []struct {
		rule    string
		request *traffic.Request
		want    bool
	}{
		{"expire", request(wire.OpCloseSession, ""), true},
		{"expire", request(500, ""), true},
		{"expire", request(wire.OpPing, ""), false},
		{"expire", request(wire.OpCreateSession, ""), false},
		{"expire ping", request(wire.OpPing, ""), true},
		{"expire create", request(wire.OpCreateTTL, "/a"), true},
		{"expire create2", request(wire.OpCreate, "/a"), false},
		{"expire get,LS", request(wire.OpGetChildren2, "/a"), true},
		{"expire get_data", request(wire.OpGetData, "/a"), true},
		{"expire read", request(wire.OpSetData, "/a"), false},
		{"expire write", request(wire.OpSync, "/a"), false},
		{"expire write /a", request(wire.OpDelete, "/a"), true},
		{"expire /a", request(wire.OpDelete, "/a/b"), false},
		{"expire /a/**", request(wire.OpDelete, "/a"), false},
		{"expire /**", request(wire.OpCloseSession, ""), false},
		{"expire create /b/*", multi, true},
		{"expire create /a", multi, false},
		{"expire write /a", multi, false},
		{"expire multi /a", multi, true},
		{"expire multi /z", multi, false},
		{"expire multi", request(wire.OpMulti, ""), true},
	} {
		assert.Equal(t, k.want, mustParse(t, k.rule).Match(k.request) != nil, "whether %q matches %+v", k.rule, k.request)
	}
}

// fired simulates n getData requests under the fault injection rules given in "texts". It returns the positions of the
// requests that trigger the last rule, for example [2 4] for the second and fourth requests.
func fired(t *testing.T, n int, seed uint64, texts ...string) (numbers []int) {
	var rules []*Rule
	for _, text := range texts {
		rules = append(rules, mustParse(t, text))
	}

	in := NewInjector(rules, seed)
	for i := range n {
		in.Choose(request(wire.OpPing, ""))
		if a := in.Choose(request(wire.OpGetData, "/a")).Active; a != nil && a.Rule == rules[len(rules)-1] {
			numbers = append(numbers, i+1)
		}
	}

	report := in.Report()
	assert.EqualValues(t, len(numbers), report.Tallies[len(rules)-1].Fired, "reported firings of %q", texts)
	assert.Len(t, report.Recent, int(min(report.Total, maxRecentFaults)), "recent faults of %q", texts)
	return numbers
}

func TestRuleFiresAtTheSpecifiedFrequency(t *testing.T) {
	for rules, want := range map[string][]int{
		"expire":                       {1, 2, 3, 4, 5, 6},
		"expire 100%":                  {1, 2, 3, 4, 5, 6},
		"expire once":                  {1},
		"expire every 3":               {3, 6},
		"expire at 1":                  {1},
		"expire at 3":                  {3},
		"expire at 7":                  nil,
		"expire at 1; lose-reply at 2": {2},
		"expire at 2; lose-reply at 2": nil,
		"expire every 2; expire at 5":  {5},
		"expire once; lose-reply once": {2},
	} {
		assert.Equal(t, want, fired(t, 6, 1, strings.Split(rules, ";")...), "requests on which %q fires", rules)
	}
}

func TestSameSeedInjectsSameFaults(t *testing.T) {
	first := fired(t, 10_000, 7, "expire 2.5%")
	assert.InDelta(t, 250, len(first), 50, "faults in 10,000 requests")
	assert.Equal(t, first, fired(t, 10_000, 7, "expire 2.5%"), "faults with the same seed")
	assert.NotEqual(t, first, fired(t, 10_000, 8, "expire 2.5%"), "faults with another seed")
}

func FuzzParse(f *testing.F) {
	for text := range malformed {
		f.Add(text, "/a")
	}
	for _, text := range exampleRules {
		f.Add(text, "/locks/x")
	}

	f.Fuzz(func(t *testing.T, text, path string) {
		r, err := Parse(text)
		if bad, ok := errors.AsType[*SyntaxError](err); ok {
			mustParse(t, bad.Example)
			return
		}
		require.NoError(t, err, "Parse(%q)", text)

		require.Equal(t, r, mustParse(t, r.Text), "round trip of %q", text)
		require.Contains(t, exampleRules, r.Action, "action of %q", text)
		if r.Action != Disconnect {
			require.Equal(t, r.Action == Delay || r.Action == Silence || r.Action == SilenceAfter, r.Time > 0, "whether %q has a duration", text)
		}
		require.Equal(t, r.Action == Error, r.Code < 0, "whether %q has an error code", text)

		NewInjector([]*Rule{r}, 0).Choose(request(wire.OpCreate, path))
	})
}
