package testkind

import (
	"flag"
	"os"
	"testing"
)

// Slow puts a test in the slow tier, which 'make test' and a plain 'go test' skip. Use it for a test that takes
// more than a few seconds or tries many combinations.
//
// Call Slow in the Test function itself, because 'make test-slow' finds the slow tests by searching the source.
func Slow(t testing.TB) {
	t.Helper()
	if !RunsSlowTier() {
		t.Skip("slow: 'make test-all' runs it")
	}
}

// Timed marks a slow-tier test that fails if a real timer of the product expires early on a busy machine.
// 'make test-timed' runs these tests without competing tests. Prefer a long timeout or testing/synctest.
//
// Call Timed in the Test function itself, instead of [Slow].
func Timed(t testing.TB) {
	t.Helper()
	if !RunsTimedTests() {
		t.Skip("needs an idle machine: 'make test-timed' runs it")
	}
}

// RunsTimedTests reports whether this run includes the tests that call [Timed].
func RunsTimedTests() bool { return tier() == "timed" || tier() == "all" }

// RunsSlowTier reports whether this run includes the slow tier.
func RunsSlowTier() bool { return tier() == "slow" || tier() == "all" }

// tier returns "fast", "slow", "timed" or "all". By default, a test that is selected with -run is never skipped as slow.
func tier() string {
	if name := os.Getenv("ZOOCTL_TEST_TIER"); name != "" {
		return name
	}
	if run := flag.Lookup("test.run"); run != nil && run.Value.String() != "" {
		return "all"
	}
	return "fast"
}
