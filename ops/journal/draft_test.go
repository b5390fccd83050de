package journal_test

import (
	"testing"

	"github.com/zooctl/zooctl/ops/journal"
)

func TestReplacedChangeDoesNotCountTowardsTheLimit(t *testing.T) {
	var d journal.Draft
	old := &journal.State{Data: make([]byte, journal.MaxBytes/64)}
	for range 65 {
		d.Add(journal.Change{Path: "/a", Old: old})
	}
	if d.Err() != nil || d.Len() != 1 {
		t.Errorf("%d changes, error %v", d.Len(), d.Err())
	}
}
