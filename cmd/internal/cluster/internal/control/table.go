package control

import (
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// idTable stores items under sequential IDs, starting at 1. IDs are never reused.
type idTable[T any] struct {
	items  map[int64]T
	lastID int64
}

func (t *idTable[T]) add(item T) int64 {
	if t.items == nil {
		t.items = make(map[int64]T)
	}
	t.lastID++
	t.items[t.lastID] = item
	return t.lastID
}

func (t *idTable[T]) get(kind string, id int64) (T, error) {
	item, ok := t.items[id]
	switch {
	case ok:
		return item, nil
	case id > 0 && id <= t.lastID:
		return item, &replyError{Code: exit.NotFound, Message: fmt.Sprintf("%s %d has ended", kind, id)}
	}
	return item, &replyError{Code: exit.NotFound, Message: fmt.Sprintf("there is no %s %d", kind, id)}
}
