package elide

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestListCountsTheItemsThatItOmits(t *testing.T) {
	items := []string{"a", "b", "c"}
	for shown, want := range map[int]string{1: "a and 2 more", 2: "a, b and 1 more", 3: "a, b, c", 4: "a, b, c"} {
		assert.Equal(t, want, List(items, shown), "List(%q, %d)", items, shown)
	}
}
