package recipes_test

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/recipes"
)

func TestDeprecatedTellGetsTheWarnings(t *testing.T) {
	t.Parallel()
	server := servers(t)
	var warnings string
	opts := recipes.LockOptions{Tell: func(line string) { warnings += line }}
	for _, permits := range []int{2, 3} {
		if _, err := recipes.AcquirePermit(t.Context(), dial(t, server), "/s", permits, opts); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(warnings, "was 2 and is 3 now") {
		t.Errorf("Tell got %q", warnings)
	}
}
