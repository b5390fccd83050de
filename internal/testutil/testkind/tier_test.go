package testkind

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRunIncludesOnlyTheSelectedTiers(t *testing.T) {
	for selected, want := range map[string][]string{
		"fast":      {"fast"},
		"timed":     {"timed"},
		"fast,slow": {"fast", "slow"},
		"all":       {"fast", "slow", "timed"},
	} {
		t.Setenv("ZOOCTL_TEST_TIER", selected)
		got := slices.DeleteFunc([]string{"fast", "slow", "timed"}, func(tier string) bool { return !runsTier(tier) })
		assert.Equal(t, want, got, "tiers of ZOOCTL_TEST_TIER=%s", selected)
	}
}
