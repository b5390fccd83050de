package sweep

import (
	"context"
	"io"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// scenario holds the connections of a deliberately buggy ZooKeeper client. The client uses the wire protocol directly,
// because a client library could hide the bug.
type scenario struct {
	t              *testing.T
	proxy          string
	client, direct *wiretest.Client
}

// try sends a request, and reports whether a reply arrived.
func (s *scenario) try(op wire.Op, body wire.Record) bool {
	if _, err := s.client.Conn.Write(wire.Frame(&wire.RequestHeader{Xid: 1, Op: op}, body)); err != nil {
		return false
	}
	_, err := s.client.TryRecv()
	return err == nil
}

// reconnect makes one attempt to resume the session.
func (s *scenario) reconnect() bool {
	old := s.client.Resp
	s.client = must.Get(wiretest.Dial(s.t, s.proxy))(s.t)
	return s.client.Hello(wire.ConnectRequest{Timeout: old.Timeout, SessionID: old.SessionID, Password: old.Password}) == nil
}

func (s *scenario) exists(path string) bool {
	return s.direct.Call(wire.OpExists, wiretest.Read(path)).Err == wire.CodeOK
}

// Each test case simulates a buggy client, such as one that blindly retries a sequential create. The "foundBy" field
// names a fault that must trigger the bug, and "harmless" names one that must not. The "run" function returns false if
// the bug was triggered.
func TestInjectedFaultsExposeTypicalClientBugs(t *testing.T) {
	testkind.Embedded(t, "each run starts an ensemble")
	member := wiretest.Create("/member", "", wire.FlagEphemeral)

	for _, c := range []struct {
		bug, foundBy, harmless string
		run                    func(*scenario) bool
	}{
		{"retries a sequential create", "lose-reply", "lose-request", func(s *scenario) bool {
			job := wiretest.Create("/jobs/", "", wire.FlagSequential)
			s.direct.Must(wire.OpCreate, wiretest.Create("/jobs", "", 0))
			if !s.try(wire.OpCreate, job) && s.reconnect() {
				s.try(wire.OpCreate, job)
			}
			return !s.exists("/jobs/0000000001")
		}},
		{"assumes that a write was applied", "lose-request", "lose-reply", func(s *scenario) bool {
			s.try(wire.OpCreate, member)
			return s.exists("/member")
		}},
		{"does not register again after an expiry", "expire exists", "lose-reply exists", func(s *scenario) bool {
			s.try(wire.OpCreate, member)
			s.try(wire.OpExists, wiretest.Read("/"))
			return s.exists("/member")
		}},
		{"does not restore a watch", "disconnect exists", "lose-reply exists", func(s *scenario) bool {
			for !s.try(wire.OpExists, wiretest.ReadWatch("/member")) {
				s.reconnect()
			}
			if !s.try(wire.OpGetData, wiretest.Read("/")) {
				s.reconnect()
			}
			s.direct.Must(wire.OpCreate, member)
			s.client.Send(wire.OpPing, nil)
			d := wire.NewDecoder(must.Get(s.client.Frame())(s.t))
			return d.Int32() == wire.XidNotification // if the watch is still set, its event arrives before the ping reply
		}},
		{"reconnects only once", "disconnect 1h create", "disconnect create", func(s *scenario) bool {
			s.try(wire.OpCreate, member)
			return s.try(wire.OpExists, wiretest.Read("/")) || s.reconnect()
		}},
	} {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			assert.Equal(t, Failed, sweepScenario(t, c.foundBy, c.run), "result with %q", c.foundBy)
			assert.Equal(t, Passed, sweepScenario(t, c.harmless, c.run), "result with %q", c.harmless)
		})
	}
}

// Each test case is a client that stops waiting for a reply and then guesses wrongly whether its write was applied.
func TestFaultInjectionCatchesClientThatGuessesOutcomeOfTimedOutWrite(t *testing.T) {
	testkind.Timed(t)
	testkind.Embedded(t, "each run starts an ensemble")
	t.Parallel()

	for rule, guess := range map[string]bool{"delay 1m": false, "silence 1m": true} {
		t.Run(rule, func(t *testing.T) {
			t.Parallel()
			assert.Equal(t, Failed, sweepScenario(t, rule, func(s *scenario) bool {
				defer time.AfterFunc(4*time.Second, func() { s.client.Conn.Close() }).Stop()
				return s.try(wire.OpCreate, wiretest.Create("/a", "", 0)) || s.exists("/a") == guess
			}), "result of the sweep")
		})
	}
}

// The lock is acquired by a read after the create. Only a careful holder stops working when its connection closes.
func TestExpiryAfterReplyExposesHolderThatOutlivesItsSession(t *testing.T) {
	testkind.Embedded(t, "each run starts an ensemble")
	t.Parallel()

	for _, c := range []struct {
		fault   string
		careful bool
		want    Result
	}{
		{"expire", false, Passed},
		{"expire-after", false, Failed},
		{"expire-after", true, Passed},
	} {
		got := sweepScenario(t, c.fault+" getChildren", func(s *scenario) bool {
			acquired := s.try(wire.OpCreate, wiretest.Create("/lock", "", wire.FlagEphemeral)) && s.try(wire.OpGetChildren, wiretest.Read("/"))
			working := acquired && (s.try(wire.OpExists, wiretest.Read("/")) || !c.careful)
			return !working || s.exists("/lock")
		})
		assert.Equal(t, c.want, got, "result with %s, careful: %t", c.fault, c.careful)
	}
}

// The leader resigns after one read. Only a careful leader limits its wait for the reply.
func TestSilenceAfterReplyExposesLeaderThatIgnoresSilentNetwork(t *testing.T) {
	testkind.Timed(t)
	testkind.Embedded(t, "each run starts an ensemble")
	t.Parallel()

	for careful, want := range map[bool]Result{false: Failed, true: Passed} {
		t.Run(string(want), func(t *testing.T) {
			t.Parallel()
			assert.Equal(t, want, sweepScenario(t, "silence-after 1h create", func(s *scenario) bool {
				s.client.Conn.Close()
				s.client = wiretest.Connect(t, s.proxy, 4000)
				s.client.Must(wire.OpCreate, wiretest.Create("/leader", "", wire.FlagEphemeral))
				if careful {
					defer time.AfterFunc(time.Second, func() { s.client.Conn.Close() }).Stop()
				}

				var resigned atomic.Bool
				go func() {
					s.try(wire.OpExists, wiretest.Read("/"))
					resigned.Store(true)
				}()
				testwait.Until(t, "the leader resigns or loses its znode", func() bool { return resigned.Load() || !s.exists("/leader") })
				return resigned.Load()
			}), "result of the sweep")
		})
	}
}

// sweepScenario calls run with the fault that rule describes, and returns whether run passed or failed. The rule must
// match exactly one request.
func sweepScenario(t *testing.T, rule string, run func(*scenario) bool) Result {
	const timeout = int32(testwait.SessionTimeout / time.Millisecond)
	s := sweepWithRule(t, rule)
	s.StartEnsemble = func(context.Context) ([]string, func() error, error) {
		return []string{clustertest.Start(t, 1)}, func() error { return nil }, nil
	}
	s.RunCommand = func(_ context.Context, _, direct, proxied []string, _ io.Writer) (int, error) {
		program := &scenario{t, proxied[0], wiretest.Connect(t, proxied[0], timeout), wiretest.Connect(t, direct[0], timeout)}
		defer func() { program.client.Conn.Close() }()
		if run(program) {
			return 0, nil
		}
		return 1, nil
	}

	plan := must.Get(s.Plan(t.Context()))(t)
	require.Len(t, plan.runs, 1, "planned runs")
	return must.Get(s.runUntilHit(t.Context(), &plan.runs[0]))(t).Result
}
