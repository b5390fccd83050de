package testkind

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

// Slow puts a test in the slow tier, which 'make test' and a plain 'go test' skip. Use it for a test that takes
// more than a few seconds or tries many combinations.
//
// Call Slow in the Test function itself, because 'make test-slow' finds the slow tests by searching the source.
func Slow(t testing.TB) {
	t.Helper()
	if !runsTier("slow") {
		t.Skip("slow: 'make test-all' runs it")
	}
}

// Timed marks a slow-tier test that fails if a real timer of the product expires early on a busy machine.
// 'make test-timed' runs these tests without competing tests. Prefer a long timeout or testing/synctest.
//
// Call Timed in the Test function itself, instead of [Slow].
func Timed(t testing.TB) {
	t.Helper()
	if !runsTier("timed") {
		t.Skip("needs an idle machine: 'make test-timed' runs it")
	}
}

// runsTier reports whether this run includes the tier "fast", "slow" or "timed". By default, a test that is selected
// with -run is never skipped as slow.
func runsTier(tier string) bool {
	if selected := os.Getenv("ZOOCTL_TEST_TIER"); selected != "" {
		return selected == "all" || slices.Contains(strings.Split(selected, ","), tier)
	}

	run := flag.Lookup("test.run")
	return tier == "fast" || (run != nil && run.Value.String() != "")
}
