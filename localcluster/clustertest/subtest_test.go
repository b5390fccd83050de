package clustertest_test

import (
	"errors"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestInjectedFaultsDoNotAffectSubtestCleanup(t *testing.T) {
	testkind.Embedded(t, "it restarts a server")
	ensemble := clustertest.New(t)
	proxy := ensemble.Proxy()
	conn := proxy.Connect()
	rejected := func() bool {
		_, _, err := conn.Exists(t.Context(), "/a")
		return errors.Is(err, ops.ErrNoAuth)
	}

	t.Run("at N", func(t *testing.T) {
		view := proxy.For(t)
		view.Fault("error NoAuth exists at 2")
		assert.Equal(t, []bool{false, true, false}, []bool{rejected(), rejected(), rejected()}, "which requests were rejected")
		assert.Len(t, view.Trace(), 3, "the subtest's trace")
	})

	t.Run("cleanup", func(t *testing.T) {
		view := proxy.For(t)
		view.OptionalFault("error NoAuth exists")
		t.Cleanup(func() {
			if rejected() {
				t.Error("a cleanup function fired the rule of the test")
			}
			if view.Fault("error NoAuth exists"); !rejected() {
				t.Error("a cleanup function cannot add a rule")
			}
		})
	})
	if rejected() {
		t.Error("a rule outlived its subtest")
	}

	t.Run("outage", func(t *testing.T) {
		t.Cleanup(func() {
			if _, err := wiretest.Word(ensemble.Servers(), "ruok"); err != nil {
				t.Errorf("the server is down during cleanup: %v", err)
			}
		})
		ensemble.For(t).Kill()
	})
}

func TestExplicitEnsembleOptionsOverrideEnvironmentVariables(t *testing.T) {
	testkind.Embedded(t, "it reads the embedded server's fsync counter")
	t.Setenv("ZOOCTL_TEST_SIZE", "2")
	for size, options := range map[int][]clustertest.Option{2: nil, 1: {clustertest.Size(1), clustertest.Fsync()}} {
		ensemble := clustertest.New(t, options...)
		ensemble.Connect()
		metrics, err := wiretest.Word(ensemble.Addresses()[0], "mntr")
		synced := regexp.MustCompile(`zk_cnt_fsynctime\s+[1-9]`).MatchString(metrics)
		require.NoError(t, err, "mntr")
		assert.Len(t, ensemble.Addresses(), size, "servers")
		assert.Equal(t, options != nil, synced, "whether the server called fsync")
	}
}
