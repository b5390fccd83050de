package doctor

import (
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/zk/symptom"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

func TestAdviceDependsOnHowTheServerFailed(t *testing.T) {
	leader := health.Server{Address: "b:1", ID: 2, Role: health.Leader}
	stopped := health.Server{Address: "b:1", Err: syscall.ECONNREFUSED}
	failed := func(address string, err error) health.Server { return health.Server{Address: address, Err: err} }
	slow := symptom.Mark(ops.ErrNoQuorum, symptom.ErrSlow)
	hangsUp := symptom.Mark(ops.ErrNoServer, symptom.ErrHangsUp)

	for name, c := range map[string]struct {
		servers        []health.Server
		server, outage string // parts of the advice for a:1 and for the ensemble; "" if there is no such finding
	}{
		"stopped":         {[]health.Server{failed("a:1", syscall.ECONNREFUSED), leader}, "disk check", ""},
		"cannot join":     {[]health.Server{failed("a:1", ops.ErrNoQuorum), leader}, "2888 and 3888", ""},
		"frozen":          {[]health.Server{failed("a:1", health.ErrSilent), leader}, "frozen", ""},
		"wrong port":      {[]health.Server{failed("a:1", ops.ErrNeedsTLS), leader}, "TLS settings", ""},
		"wrong name":      {[]health.Server{failed("a:1", &net.DNSError{IsNotFound: true}), leader}, "check the address", ""},
		"only survivor":   {[]health.Server{failed("a:1", ops.ErrNoQuorum), stopped}, "repair those first", "majority"},
		"none can join":   {[]health.Server{failed("a:1", ops.ErrNoQuorum), failed("b:1", ops.ErrNoQuorum)}, "myid", "majority"},
		"one address":     {[]health.Server{failed("a:1", ops.ErrNoQuorum)}, "myid", "only one address"},
		"slow disks":      {[]health.Server{failed("a:1", slow), failed("b:1", slow)}, "--connect-timeout 30s", "disks may be slow"},
		"host over limit": {[]health.Server{failed("a:1", hangsUp), failed("b:1", hangsUp)}, "maxClientCnxns", "still serves other hosts"},
		"standalone":      {[]health.Server{{Address: "a:1", Role: health.Standalone}, leader}, "", "server.N"},
	} {
		sample := &health.Sample{Servers: c.servers}
		servers := newServers(sample, health.Judge(sample, nil))
		servers.judged = sample.Picture().Servers

		advice := make(map[string]string)
		for _, f := range ExamineServers(servers, Options{}).Findings {
			advice[f.Rule+" "+f.Where] = f.Advice
		}
		for finding, want := range map[string]string{"server-trouble a:1": c.server, "ensemble-down ": c.outage} {
			assert.Contains(t, advice[finding], want, "%s: advice of %s", name, finding)
			assert.Equal(t, want == "", advice[finding] == "", "%s: whether %s is absent", name, finding)
		}
	}
}

func TestSilentAdminServerIsExplainedWithTheNumberOfWatches(t *testing.T) {
	// The kernel accepts connections for the listener, but nothing answers them.
	admin := testport.Listen(t)
	defer admin.Close()
	cfg := health.Config{Ensemble: ops.Config{ConnectTimeout: 100 * time.Millisecond}, AdminPort: admin.Addr().(*net.TCPAddr).Port}

	for watches, want := range map[float64]string{3: "did not answer in time", 150_000: "150 000 watches in time"} {
		x := health.Server{Address: admin.Addr().String(), Metrics: health.Metrics{health.Watches: watches}}
		_, err := serverQueries[0].ask(t.Context(), &cfg, &x, false)
		assert.ErrorContains(t, err, want, "listing %v watches", watches)
	}
}
