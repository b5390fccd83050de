package journal_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/ops/journal"
)

// Repeated changes to the same znode must count only once towards the size limit of the journal.
func TestUndoJournalStoresRepeatedChangesToAZnodeOnlyOnce(t *testing.T) {
	var d journal.Draft
	old := &journal.State{Data: make([]byte, journal.MaxBytes/64)}
	for range 65 {
		d.Add(journal.Change{Path: "/a", Old: old})
	}
	assert.NoError(t, d.Err(), "draft after replacing one change 65 times")
	assert.Equal(t, 1, d.Len(), "draft after replacing one change 65 times")
}
