package queue

import (
	"sync"
	"time"
)

// finishedPerGeneration limits the memory of a finishedLog, which holds at most twice as many names.
const finishedPerGeneration = 1024

// finishedLog records the entries that the consumers of one Queue have finished recently. Each consumer has its own
// cached list, so it would otherwise send a claim for such an entry, and count the failure as a collision. Forgetting
// a name costs only that claim.
type finishedLog struct {
	mu           sync.Mutex
	newer, older map[string]time.Time // when each entry was finished, by name
}

// add records that an entry has just been deleted.
func (l *finishedLog) add(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.newer == nil || len(l.newer) == finishedPerGeneration {
		l.older = l.newer
		l.newer = make(map[string]time.Time)
	}
	l.newer[name] = time.Now()
}

// hasSince reports whether an entry was finished after t. An earlier record says nothing about a list that was
// requested at t, because a recreated queue reuses the names.
func (l *finishedLog) hasSince(name string, t time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.newer[name].After(t) || l.older[name].After(t)
}
