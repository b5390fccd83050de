package pool

import (
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// racingPool returns a pool with the waiting task "t" and the worker "w.1". Another client applies change just
// before the first request that matches.
func racingPool(t *testing.T, matches func(faultproxy.Request) bool, change ...wire.MultiOp) pool {
	other := clustertest.Dial(t, clustertest.Start(t, 1))
	apply := func(all ...wire.MultiOp) {
		if _, err := other.Multi(t.Context(), all); err != nil {
			t.Error(err)
		}
	}
	if _, err := Submit(t.Context(), other, "/pool", []Task{{ID: "t"}}); err != nil {
		t.Fatal(err)
	}
	apply(txn.Create("/pool/workers/w.1", []byte("{}")), txn.Create("/pool/given/w.1", nil))
	var once sync.Once
	proxy := faultproxy.New(t, other.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if matches(r) {
			once.Do(func() { apply(change...) })
		}
		return faultproxy.Fate{}
	}})
	return newPool(clustertest.Dial(t, proxy.Addr), "/pool")
}

func TestListFindsATaskThatIsAssignedMeanwhile(t *testing.T) {
	t.Parallel()
	p := racingPool(t, func(r faultproxy.Request) bool { return strings.HasSuffix(r.Path, "/waiting") },
		txn.Delete("/pool/waiting/t"), txn.Create("/pool/given/w.1/t", marshalJSON(descriptor{Tries: 1})))
	if lines, err := List(t.Context(), p.conn.Conn, p.path, States()); err != nil || len(lines) != 1 || lines[0].State != "ready" {
		t.Errorf("%+v, %v", lines, err)
	}
}

func TestDrainKeepsAConcurrentHealthReport(t *testing.T) {
	t.Parallel()
	p := racingPool(t, func(r faultproxy.Request) bool { return r.Op == wire.OpSetData },
		ops.SetOp("/pool/workers/w.1", marshalJSON(workerProfile{Failing: true}), ops.Any))
	w := &worker{pool: p, name: "w.1"}
	w.assignments.init()
	requested := make(chan struct{})
	close(requested)
	w.watchLocalDrain(t.Context(), requested)
	if s, err := Look(t.Context(), p.conn.Conn, p.path); err != nil || !s.Workers[0].Drain || !s.Workers[0].Failing {
		t.Errorf("%+v, %v", s, err)
	}
}
