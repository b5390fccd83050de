//go:build linux || darwin

package work_test

import (
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestListingsReadInputsInBulkAndOnlyIfTheyShowThem(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	const items = 1000

	c := testzk.Dial(t, startEnsemble(t).servers)
	q := must.Get(queue.Open(c, queue.Place{Path: "/q"}))(t)
	must.Get(q.Push(t.Context(), make([][]byte, items), queue.PushOptions{}))(t)
	must.Get(pool.Submit(t.Context(), c, "/p", make([]pool.Task, items)))(t)

	var values, requests atomic.Int32
	isInput := func(op wire.Op, path string) bool {
		return op == wire.OpGetData && (strings.HasPrefix(path, "/q/entries/") || strings.HasPrefix(path, "/p/tasks/"))
	}
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		before := values.Load()
		for _, op := range append(r.Ops, wire.MultiOp{Op: r.Op, Path: r.Path}) {
			if isInput(op.Op, op.Path) {
				values.Add(1)
			}
		}
		if values.Load() > before {
			requests.Add(1)
		}
		return faultproxy.Fate{}
	}})
	e := ensemble{t, proxy.Addr}

	for line, want := range map[string]int{
		"queue ls /q":                        0,
		"queue ls /q -l":                     0,
		"queue ls /q -o json":                0,
		"queue ls /q -o wide":                items,
		"queue ls /q -l -o json":             items,
		"pool ls /p":                         0,
		"pool ls /p -o wide --state running": 0,
		"pool ls /p -o wide":                 items,
		"pool ls /p -o json":                 items,
		"status":                             0,
	} {
		e.piped(line, 0)
		assert.EqualValues(t, want, values.Swap(0), "inputs that %q reads", line)
		assert.LessOrEqual(t, int(requests.Swap(0)), want/10, "requests for inputs that %q sends", line)
	}
}

func TestPoolLsShowsShardKeysOnATerminal(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)

	e.piped("create -p /s/members", 0)
	assert.Contains(t, e.onTerminal("pool ls /s", 80), "pool ls /s: no key has a member", "output without keys")

	e.piped("create -p /s/key-acme/a-lock-0000000000 host7", 0)
	assert.Regexp(t, `KEY +MEMBER +SINCE\s+acme +host7 `, e.onTerminal("pool ls /s", 80), "output with a key")
}

func TestPromtoolAcceptsTheMetricsOfStatus(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	promtool := testkind.Program(t, "../../../.cache/bin/promtool")

	e := startEnsemble(t)
	e.piped("queue push /q item", 0)
	e.piped("pool submit /p task", 0)
	metrics, _ := e.piped("status -o prometheus", 0)

	check := exec.Command(promtool, "check", "metrics")
	check.Stdin = strings.NewReader(metrics)
	out, err := check.CombinedOutput()
	assert.NoError(t, err, "promtool check metrics: %s", out)
}
