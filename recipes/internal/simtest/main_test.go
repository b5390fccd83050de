package simtest_test

import (
	"os"
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // each session allocates megabytes of buffers, beside which the live heap is tiny
	os.Exit(m.Run())
}
