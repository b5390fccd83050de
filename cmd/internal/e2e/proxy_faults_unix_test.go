//go:build unix

package e2e_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

func TestCommandsBackOffIfServerClosesEveryConnection(t *testing.T) {
	testkind.Timed(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	const window, maxConnections = 5 * time.Second, 20
	services := []string{"watch -r /t", "group join /g", "queue work /q -- true", "elect run /e --rejoin -- true", "semaphore run /s --permits 1 -- true"}
	fixture := newFaultFixture(t)
	defer stopOrphans(t)
	var wg sync.WaitGroup
	defer wg.Wait()

	try := func(line string, rules faultproxy.Rules, connectTimeout time.Duration) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		var first time.Time
		var cuts atomic.Int32
		var p atomic.Pointer[faultproxy.Proxy]
		rules.Request = func(faultproxy.Request) faultproxy.Fate {
			if first.IsZero() {
				first = time.Now()
				time.AfterFunc(window, cancel)
			}
			if time.Since(first) >= window {
				return faultproxy.Fate{}
			}
			cuts.Store(p.Load().Connections.Load())
			return faultproxy.Fate{Cut: true}
		}
		p.Store(faultproxy.New(t, fixture.conn.Server(), rules))

		began, statuses := time.Now(), []int{exit.Unavailable, exit.OutcomeUnknown, exit.Lost}
		got, stderr := fixture.run(ctx, t, p.Load(), faultCase{text: line, defaultConnectTimeout: true})

		if strings.Contains(stderr, ops.ErrTimeout.Error()) && time.Since(began) >= connectTimeout {
			statuses = append(statuses, exit.NotNow) // --connect-timeout may expire before the test cancels the command
		}
		assert.LessOrEqual(t, int(cuts.Load()), maxConnections, "connections opened by %q within %v: %s", line, window, stderr)
		if ctx.Err() == nil {
			assert.Contains(t, statuses, got.status, "exit code of %q: %s", line, stderr)
		}
	}

	lines := slices.Clone(services)
	for _, line := range faultCases {
		if line.isPlain() {
			lines = append(lines, line.text)
		}
	}

	for _, line := range lines {
		wg.Go(func() { try(line, faultproxy.Rules{}, ops.DefaultConnectTimeout) })
	}
	for _, line := range services { // on ClickHouse Keeper, losing the connection also loses the session
		wg.Go(func() { try(line, faultproxy.Keeper(false), ops.DefaultConnectTimeout) })
	}

	// On a busy machine, a command can reach its connect timeout before it runs out of retries. A short timeout
	// covers that outcome on an idle machine too.
	try("sessions kill 0x1 --connect-timeout 100ms", faultproxy.Rules{}, 100*time.Millisecond)
}

// The proxy emulates a ClickHouse Keeper that the client cannot tell from ZooKeeper. It closes the connection whenever
// it receives a newer opcode, so the client must retry with older opcodes on a new session.
func TestLockRunUsesOlderOpcodesIfServerDisconnectsOnNewerOnes(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	fixture := newFaultFixture(t)
	rules := faultproxy.Keeper(false)
	rules.Request = func(r faultproxy.Request) faultproxy.Fate { return faultproxy.Fate{Cut: !r.IsOld()} }

	got, stderr := fixture.run(t.Context(), t, faultproxy.New(t, fixture.conn.Server(), rules), faultCase{text: "lock run /l -w 1m -- echo ran"})
	assert.Zero(t, got.status, "exit code of lock run: %s", stderr)
	assert.Equal(t, "ran\n", got.stdout, "output of the job")
}

func TestAdminCommandsSucceedOrReportMissingFeatureOnClickHouseKeeper(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newFaultFixture(t)

	for _, k := range []struct {
		line   string
		status int
		want   string
	}{
		{"config", 0, `1\tparticipant\tk1:9234\t-\n2\tobserver\tk2:9234\t-`},
		{"health -o yaml", 0, `version: "?Keeper 24\.8\.4\.13`},
		{"sessions -o yaml", 0, `(?s)0x7.*\[::1\]:40001.*watches: null`},
		{"doctor", 0, `not checked.*tickTime`},
		{"admin lgif", 0, `first_log_idx`},
		{"admin wchc", 69, `does not know or allow`},
		{"create --ttl 1h /n", 69, `not supported on ClickHouse Keeper`},
		{"txn<create -c /n\n", 69, `not supported on ClickHouse Keeper`},
	} {
		got, stderr := fixture.run(t.Context(), t, faultproxy.New(t, fixture.conn.Server(), faultproxy.Keeper(true)), faultCase{text: k.line})
		assert.Equal(t, k.status, got.status, "exit code of %q: %s", k.line, stderr)
		assert.Regexp(t, k.want, got.stdout+stderr, "output of %q", k.line)
	}
}
