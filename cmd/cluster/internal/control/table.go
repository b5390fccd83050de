package control

import (
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// table stores items under sequential IDs, starting at 1. IDs are never reused.
type table[T any] struct {
	items map[int64]T
	last  int64
}

func (t *table[T]) add(item T) int64 {
	if t.items == nil {
		t.items = make(map[int64]T)
	}
	t.last++
	t.items[t.last] = item
	return t.last
}

func (t *table[T]) get(kind string, id int64) (T, error) {
	item, ok := t.items[id]
	switch {
	case ok:
		return item, nil
	case id > 0 && id <= t.last:
		return item, &replyError{Code: exit.NotFound, Message: fmt.Sprintf("%s %d has ended", kind, id)}
	}
	return item, &replyError{Code: exit.NotFound, Message: fmt.Sprintf("there is no %s %d", kind, id)}
}
