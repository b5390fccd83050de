package clustertest

import (
	"os"
	"strconv"
	"testing"

	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/text/duration"
	"github.com/zooctl/zooctl/localcluster"
)

// specFromEnv returns the default cluster settings for [New], read from the ZOOCTL_TEST_* environment
// variables.
func specFromEnv(t testing.TB) localcluster.Spec {
	t.Helper()
	s := specOfSize(testzk.EnvInt(t, "ZOOCTL_TEST_SIZE", 1))
	s.ContainerInterval = fixture.ContainerInterval()

	var err error
	if text := os.Getenv("ZOOCTL_TEST_TICK"); text != "" {
		if s.Tick, err = duration.Parse(text); err != nil {
			t.Fatalf("ZOOCTL_TEST_TICK must be a duration such as 200ms, got %q", text)
		}
	}

	if text := os.Getenv("ZOOCTL_TEST_FSYNC"); text != "" {
		if s.Fsync, err = strconv.ParseBool(text); err != nil {
			t.Fatalf("ZOOCTL_TEST_FSYNC must be true or false, got %q", text)
		}
	}

	return s
}
