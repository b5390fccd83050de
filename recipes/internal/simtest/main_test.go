package simtest_test

import (
	"os"
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // each session allocates megabytes of buffers while the live heap is tiny, so collect less often
	os.Exit(m.Run())
}
