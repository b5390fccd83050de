package histories

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
)

// validHistory returns a short history of client operations that has no consistency violation. names[i] labels the
// record h[i], so that a test can find the record that it wants to modify.
func validHistory() (names []string, h []record) {
	const k, e, s = "/h/k0", "/h/e", "/h/s"
	ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
	add := func(name string, client int, k kind, from, to int64, r record) {
		r.Client, r.Session, r.Kind, r.Call, r.Return = client, int64(client), k, ms(from), ms(to)
		if r.Outcome == "" && k != kindConnect && k != kindExpired && k != kindWatchEvent {
			r.Outcome = outcomeOK
		}
		names, h = append(names, name), append(h, r)
	}

	add("connect1", 1, kindConnect, 0, 1, record{})
	add("connect2", 2, kindConnect, 0, 1, record{})
	add("create", 1, kindCreate, 2, 4, record{Path: k, Value: "a", Zxid: 1})
	add("set b", 1, kindSet, 5, 6, record{Path: k, Value: "b", Version: -1, Zxid: 2, Mzxid: 2, Made: 1})
	add("watch", 2, kindGet, 7, 8, record{Path: k, Value: "b", Version: 1, Watch: true, Zxid: 2, Mzxid: 2})
	add("hold", 1, kindCreateEphemeral, 9, 10, record{Path: e + "/1", Zxid: 3})
	add("next0", 1, kindCreateSequential, 11, 12, record{Path: s + "/n", Value: s + "/n0000000000", Zxid: 4})
	add("next1", 2, kindCreateSequential, 13, 14, record{Path: s + "/n", Value: s + "/n0000000001", Zxid: 5})
	add("held", 2, kindList, 15, 16, record{Path: e, Names: []string{"1"}, Zxid: 5})
	add("set c", 1, kindSet, 17, 20, record{Path: k, Value: "c", Version: -1, Outcome: outcomeUnknown})
	add("event", 2, kindWatchEvent, 18, 18, record{Path: k})
	add("read c", 2, kindSyncedRead, 19, 20, record{Path: k, Value: "c", Version: 2, Zxid: 6, Mzxid: 6})
	add("reconnect", 1, kindConnect, 21, 22, record{})
	add("get c", 1, kindGet, 23, 24, record{Path: k, Value: "c", Version: 2, Zxid: 6, Mzxid: 6})
	add("set d", 1, kindSet, 25, 26, record{Path: k, Value: "d", Version: 2, Zxid: 7, Mzxid: 7, Made: 3})
	add("delete", 2, kindDelete, 27, 28, record{Path: k, Version: 3, Zxid: 8})
	add("read none", 1, kindSyncedRead, 29, 30, record{Path: k, Outcome: outcomeRejected, Code: wire.CodeNoNode, Zxid: 8})
	add("create again", 2, kindCreate, 31, 32, record{Path: k, Value: "e", Zxid: 9})
	add("set x", 1, kindSet, 33, 34, record{Path: k, Value: "x", Version: 7, Outcome: outcomeRejected, Code: wire.CodeBadVersion, Zxid: 10})
	add("close", 1, kindClosed, 35, 36, record{Zxid: 11})
	add("let go", 2, kindList, 37, 38, record{Path: e, Zxid: 11})
	add("names", 2, kindList, 39, 40, record{Path: s, Names: []string{"n0000000001", "n0000000000"}, Zxid: 11})
	add("read e", 2, kindSyncedRead, 41, 42, record{Path: k, Value: "e", Zxid: 11, Mzxid: 9})
	add("connect3", 3, kindConnect, 41, 42, record{Timeout: 4 * time.Second})
	add("get e", 3, kindGet, 43, 44, record{Path: k, Value: "e", Zxid: 11, Mzxid: 9})
	add("expired", 3, kindExpired, 4990, 5000, record{Timeout: 4 * time.Second})
	return names, h
}

// noVisualizer is a no-op callback for tests that do not need Porcupine's diagram of a linearizability violation.
func noVisualizer(string, porcupine.Model, porcupine.LinearizationInfo) {}

func TestConsistencyCheckerAcceptsValidOperationHistory(t *testing.T) {
	_, h := validHistory()
	boundUnknownOutcomes(h)
	assert.Empty(t, findViolations(h, nil, noVisualizer), "violations in a valid history")
}

// Each case edits a valid history of client operations to introduce one violation, such as a stale read or a lost
// write. The consistency check that the case names must report the violation.
func TestConsistencyViolationsAreDetected(t *testing.T) {
	type edit = func(r *record)
	drop := func(r *record) { *r = record{Kind: "nothing", Client: r.Client} }
	found := func(value string, version int32, mzxid, zxid int64) edit {
		return func(r *record) {
			r.Outcome, r.Code, r.Value, r.Version, r.Mzxid, r.Zxid = outcomeOK, wire.CodeOK, value, version, mzxid, zxid
		}
	}

	for name, c := range map[string]struct {
		checker string
		edits   map[string]edit
	}{
		"a stale read after a sync":      {"znodes", map[string]edit{"read none": found("d", 3, 7, 8)}},
		"a stale read with a stale zxid": {"order", map[string]edit{"read none": found("d", 3, 7, 7)}},
		"a lost write":                   {"znodes", map[string]edit{"read e": func(r *record) { r.Outcome, r.Code = outcomeRejected, wire.CodeNoNode }}},
		"a lost write, in a plain read": {"snapshot", map[string]edit{
			"get e": func(r *record) { r.Outcome, r.Code = outcomeRejected, wire.CodeNoNode },
		}},
		"two writes succeed on the same version":     {"znodes", map[string]edit{"set c": func(r *record) { r.Outcome, r.Zxid, r.Mzxid, r.Made, r.Version = outcomeOK, 6, 6, 2, 2 }}},
		"a valid write is rejected":                  {"znodes", map[string]edit{"set x": func(r *record) { r.Version = 0 }}},
		"a wrong version":                            {"znodes", map[string]edit{"set d": func(r *record) { r.Made = 4 }}},
		"a delete has no effect":                     {"znodes", map[string]edit{"read none": found("d", 3, 7, 8), "create again": drop, "read e": drop, "get e": drop}},
		"a value older than the reply's zxid":        {"snapshot", map[string]edit{"get c": found("b", 1, 2, 6)}},
		"a value newer than the reply's zxid":        {"snapshot", map[string]edit{"get c": found("d", 3, 7, 6)}},
		"a value that was never written":             {"snapshot", map[string]edit{"get c": found("z", 2, 6, 6)}},
		"a value from a rejected write":              {"snapshot", map[string]edit{"get e": found("x", 1, 10, 11)}},
		"one zxid, two values":                       {"snapshot", map[string]edit{"get c": found("b", 2, 6, 6)}},
		"a session's zxid decreases":                 {"session", map[string]edit{"get c": found("b", 1, 2, 3)}},
		"a stale read after reconnecting":            {"order", map[string]edit{"get c": found("b", 1, 2, 3)}},
		"a stale read in a new session":              {"order", map[string]edit{"get e": found("d", 3, 7, 7)}},
		"zxids out of order":                         {"order", map[string]edit{"next0": func(r *record) { r.Zxid = 5 }, "next1": func(r *record) { r.Zxid = 4 }}},
		"one zxid for two writes":                    {"zxids", map[string]edit{"next1": func(r *record) { r.Zxid = 4 }}},
		"a change is visible before its watch event": {"watch", map[string]edit{"event": drop}},
		"a duplicate sequence number":                {"sequence", map[string]edit{"next1": func(r *record) { r.Value = "/h/s/n0000000000" }}},
		"sequence numbers out of order":              {"sequence", map[string]edit{"next0": func(r *record) { r.Value = "/h/s/n0000000002" }}},
		"a missing sequential znode":                 {"sequence", map[string]edit{"names": func(r *record) { r.Names = r.Names[1:] }}},
		"an ephemeral znode disappears early":        {"ephemeral", map[string]edit{"held": func(r *record) { r.Names = nil }}},
		"an ephemeral znode outlives its session":    {"ephemeral", map[string]edit{"let go": func(r *record) { r.Names = []string{"1"} }}},
		"a session expires early":                    {"expiry", map[string]edit{"expired": func(r *record) { r.Call, r.Return = time.Second, 3*time.Second }}},
	} {
		t.Run(name, func(t *testing.T) {
			names, h := validHistory()
			for which, f := range c.edits {
				i := slices.Index(names, which)
				if i < 0 {
					t.Fatalf("no record is called %s", which)
				}
				f(&h[i])
			}

			boundUnknownOutcomes(h)
			bad := findViolations(h, nil, noVisualizer)
			if !slices.ContainsFunc(bad, func(line string) bool { return strings.HasPrefix(line, c.checker+":") }) {
				t.Errorf("want a violation from the %s checker, got:\n%s", c.checker, strings.Join(bad, "\n"))
			}
		})
	}
}

// A write that got no reply may take effect late, but not after its client has reconnected.
func TestConsistencyCheckerRejectsOldWriteAppliedAfterClientReconnects(t *testing.T) {
	for _, reconnects := range []bool{false, true} {
		names, h := validHistory()
		h = h[:slices.Index(names, "get c")]
		names = names[:len(h)]
		for _, gone := range []string{"watch", "event", "read c"} {
			h[slices.Index(names, gone)] = record{Kind: "nothing", Client: 2}
		}
		if !reconnects {
			h[slices.Index(names, "reconnect")] = record{Kind: "nothing", Client: 1}
		}
		for at, value := range []string{"b", "c"} {
			h = append(h, record{Client: 2, Session: 2, Kind: kindSyncedRead, Path: "/h/k0", Value: value, Version: int32(1 + at), Zxid: int64(6 + at), Mzxid: int64(2 + 5*at),
				Outcome: outcomeOK, Call: time.Duration(30+2*at) * time.Millisecond, Return: time.Duration(31+2*at) * time.Millisecond})
		}

		boundUnknownOutcomes(h)
		violations := findViolations(h, nil, noVisualizer)
		assert.Equal(t, reconnects, len(violations) > 0, "whether the late write is a violation (reconnects: %v); found %q", reconnects, violations)
	}
}

// An injected fault can prevent a server from forwarding a client's heartbeats to the leader. A session that expires
// early because of such a fault is not a consistency violation.
func TestConsistencyCheckerAllowsEarlySessionExpiryDuringInjectedFault(t *testing.T) {
	names, h := validHistory()
	h[slices.Index(names, "expired")].Return = 3 * time.Second
	assert.Empty(t, checkExpiry(h, []span{{0, time.Second}}), "expiry violations")
}
