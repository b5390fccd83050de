//go:build unix

package e2e_test

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func TestServerThatClosesEveryConnectionGetsFew(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	const window, most = 5 * time.Second, 20
	services := []string{"watch -r /t", "group join /g", "queue work /q -- true", "elect run /e --rejoin -- true", "semaphore run /s --permits 1 -- true"}
	lab := newFaultLab(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	try := func(line string, rules faultproxy.Rules) {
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
		p.Store(faultproxy.New(t, lab.conn.Server(), rules))
		began, statuses := time.Now(), []int{exit.Unavailable, exit.OutcomeUnknown, exit.Lost}
		got, stderr := lab.run(ctx, t, p.Load(), faultLine{text: line})
		if strings.Contains(stderr, "--connect-timeout sets") && time.Since(began) >= ops.DefaultConnectTimeout {
			statuses = append(statuses, exit.NotNow) // that time began before the window did
		}
		if cuts.Load() > most || (ctx.Err() == nil && !slices.Contains(statuses, got.status)) {
			t.Errorf("%s: status %d after %d connections: %s", line, got.status, cuts.Load(), stderr)
		}
	}
	lines := slices.Clone(services)
	for _, line := range faultLines {
		if line.isPlain() {
			lines = append(lines, line.text)
		}
	}
	for _, line := range lines {
		wg.Go(func() { try(line, faultproxy.Rules{}) })
	}
	for _, line := range services { // here each lost connection costs the session
		wg.Go(func() { try(line, faultproxy.Keeper(false)) })
	}
}

// This Keeper has no /keeper/api_version, so each unknown operation costs a session.
func TestLockFallsBackOnAnUnrecognisedKeeper(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	lab := newFaultLab(t)
	rules := faultproxy.Keeper(false)
	rules.Request = func(r faultproxy.Request) faultproxy.Fate { return faultproxy.Fate{Cut: !r.IsOld()} }
	got, stderr := lab.run(t.Context(), t, faultproxy.New(t, lab.conn.Server(), rules), faultLine{text: "lock run /l -w 1m -- echo ran"})
	if got.status != 0 || got.stdout != "ran\n" {
		t.Errorf("%+v: %s", got, stderr)
	}
}

func TestServerCommandsOnKeeper(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	lab := newFaultLab(t)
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
		got, stderr := lab.run(t.Context(), t, faultproxy.New(t, lab.conn.Server(), faultproxy.Keeper(true)), faultLine{text: k.line})
		if got.status != k.status || !regexp.MustCompile(k.want).MatchString(got.stdout+stderr) {
			t.Errorf("%s: status %d\n%s%s", k.line, got.status, got.stdout, stderr)
		}
	}
}
