package sweep

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// Faults can be injected only into Go tests that connect to ZooKeeper through the proxy. A warning must name the tests
// that connect directly.
func TestFaultInjectionWarnsAboutTestsThatBypassTheProxy(t *testing.T) {
	testkind.Embedded(t, "the servers do not matter")
	s := sweepWithRule(t, "expire exists,getData")
	s.StartEnsemble = func(context.Context) ([]string, func() error, error) { return nil, func() error { return nil }, nil }
	s.RunCommand = func(ctx context.Context, env, _, _ []string, _ io.Writer) (int, error) {
		name, value, _ := strings.Cut(env[0], "=")
		t.Setenv(name, value)
		t.Run("direct", func(t *testing.T) { clustertest.New(t).Connect() })
		t.Run("proxied", func(t *testing.T) {
			proxy := clustertest.New(t).For(t).Proxy()
			proxy.Fault("error NoAuth getData once")
			conn := proxy.Connect()
			for _, want := range []error{ops.ErrNoAuth, ops.ErrNoNode} {
				_, _, err := conn.Get(ctx, "/a")
				assert.ErrorIs(t, err, want, "get /a")
			}
		})
		return 0, nil
	}

	plan := must.Get(s.Plan(t.Context()))(t)
	assert.Equal(t, []string{"expire getData /a at 1"}, plannedRules(plan), "planned rules")
	assert.Equal(t, []string{"the sweep cannot inject faults into tests that do not use Ensemble.Proxy: TestFaultInjectionWarnsAboutTestsThatBypassTheProxy/direct"}, plan.Warnings, "warnings")
}
