package queue_test

import (
	"os"
	"testing"

	"github.com/zooctl/zooctl/internal/sys/reexec"
)

func TestMain(m *testing.M) {
	if code, ok := reexec.Child(); ok {
		os.Exit(code)
	}
	if servers := os.Getenv("QUEUE_CONSUMER"); servers != "" {
		consumerMain(servers, os.Getenv("QUEUE_LOG"))
		return
	}
	os.Exit(m.Run())
}
