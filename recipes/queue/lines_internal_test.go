package queue

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

func TestCleanupOfLineMarksContinuesAfterCversionOverflows(t *testing.T) {
	const marks = 3
	for _, first := range []uint32{1, 1<<29 - 100, 1 << 29, 1<<30 - 1000} {
		cleanups := 0
		for pushes := first; pushes < first+4*pushesPerCleanup; pushes++ {
			// A push creates two marks. Cversion counts the creations and the deletions.
			if isCleanupDue(ops.Stat{Cversion: int32(4*pushes - marks), NumChildren: marks}) {
				cleanups++
			}
		}
		assert.Equal(t, 4, cleanups, "cleanups after push number %d", first)
	}
}
