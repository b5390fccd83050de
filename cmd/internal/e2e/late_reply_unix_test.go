//go:build unix

package e2e_test

import (
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

// withFlags returns a copy of the case with additional flags.
func (c faultCase) withFlags(flags string) faultCase {
	c.text = flags + " " + c.text
	return c
}

func changesZnodes(op wire.Op) bool {
	return op.IsWrite() && op != wire.OpSync && op != wire.OpCloseSession
}

var queueEntryVersion = regexp.MustCompile(`(?m)^(/q/entries/\S+ ".*") \d+ `)

// withoutReturnedClaims removes the version numbers of queue items from a znode listing. An item that a consumer took
// and then put back has a new version, but should compare as unchanged.
func withoutReturnedClaims(tree string) string {
	return queueEntryVersion.ReplaceAllString(tree, "$1 ")
}

// tracedUnknownOutcome matches the line that --trace prints for a write that got no reply.
var tracedUnknownOutcome = regexp.MustCompile(`(?m)\dms ` + regexp.QuoteMeta(ops.ErrOutcomeUnknown.Error()) + `$`)

// sweepLateReplies runs a command repeatedly. Each run delays the reply to a different request until --timeout has
// expired, starting with the first write request. If a write may have been applied, the command must not exit with code
// 75, which tells callers to retry.
func (fx *faultFixture) sweepLateReplies(t *testing.T, line faultCase) {
	const timeout = 300 * time.Millisecond
	defer stopOrphans(t)

	var firstWrite atomic.Int64
	plain := faultproxy.New(t, fx.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.N > 0 && changesZnodes(r.Op) {
			firstWrite.CompareAndSwap(0, int64(r.N))
		}
		return faultproxy.Fate{}
	}})

	want, stderr := fx.run(t.Context(), t, plain, line.withFlags("--timeout 1h"))
	require.Equal(t, line.status, want.status, "exit code without a fault: %+v %s", want, stderr)
	if firstWrite.Load() == 0 || strings.Contains(stderr, "--timeout does not limit") {
		return
	}

	requests := int(plain.Requests.Load())
	idle := line
	idle.text, idle.wrapper = "exists /", ""
	untouched, _ := fx.run(t.Context(), t, plain, idle)

	for n := int(firstWrite.Load()); n < requests; n++ { // skip the last request, which only closes the session
		var write atomic.Bool
		began := time.Now()
		p := faultproxy.New(t, fx.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.N != n {
				return faultproxy.Fate{}
			}
			// On a slow machine, --timeout can expire before zooctl sends request n. For a "zooctl queue" command, the
			// request then only undoes earlier changes. Do not count it as a write, because the command is safe to
			// retry.
			mayBeCleanup := strings.HasPrefix(line.text, "queue") && time.Since(began) > timeout
			write.Store(changesZnodes(r.Op) && !mayBeCleanup)
			return faultproxy.Fate{Rewrite: func(body []byte) []byte {
				time.Sleep(timeout) // long enough for --timeout to expire, because its timer started before this request
				return body
			}}
		}})

		got, stderr := fx.run(t.Context(), t, p, line.withFlags("--trace --timeout "+timeout.String()))
		got.ephemerals = want.ephemerals // a command that times out may leave its session to expire

		// If zooctl gets no CPU time between the timeout and the reply, it may handle the reply first. It then knows
		// the outcome of the write, and stops before its next request.
		unconfirmedWrite := write.Load() && tracedUnknownOutcome.MatchString(stderr)

		truthful := got == want
		switch got.status {
		case exit.OutcomeUnknown:
			truthful = true
		case exit.NotNow:
			// exit.NotNow tells the caller to retry. That is always safe if no znode changed. If znodes did change, the
			// command must know the outcome of each write, and must either have work left to do or be idempotent.
			unchanged := withoutReturnedClaims(got.tree) == withoutReturnedClaims(untouched.tree)
			truthful = unchanged || (!unconfirmedWrite && (got.tree != want.tree || line.idempotent))
			if strings.Contains(stderr, " delivered") { // queue pop must not exit with 75 (try again) after it has delivered an item
				truthful = false
			}
		case exit.Unavailable: // on a slow machine, the time can run out while connecting
			truthful = got.tree == untouched.tree
		}

		if !truthful {
			t.Errorf("late reply to request %d (write: %t): %s\ngot  %+v\nwant %+v", n, write.Load(), stderr, got, want)
		}
	}
}
