// Package lockname recognizes the znodes with which clients queue for locks and elections: those of
// zooctl, Curator and kazoo, and of ZooKeeper's own WriteLock ("x-") and election example ("-n_").
package lockname

import (
	"regexp"
	"strings"
	"sync"
)

// pattern is compiled on demand, to keep the start of the program short.
var pattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(__READ__lock-|__READ____lock__|(?:^|-)lock-|__lock__|__rlock__|__READ__|__WRIT__|^x-[0-9]+-|-latch-|-lease-|-n_)(-?[0-9]{9,10})$`)
})

// Split returns the two parts at the end of a name: the mark of the kind of lock, and the sequence
// number. ok is false for other znodes.
func Split(name string) (mark, number string, ok bool) {
	m := pattern().FindStringSubmatch(name)
	if m == nil || len(m[2]) < 10 { // a number has nine digits only after a minus
		return "", "", false
	}
	return m[1], m[2], true
}

// IsReader reports whether mark is that of a shared lock.
func IsReader(mark string) bool { return strings.HasPrefix(mark, "__READ__") || mark == "__rlock__" }

// IsPermit reports whether mark is that of a semaphore.
func IsPermit(mark string) bool { return mark == "-lease-" }

// IsCandidate reports whether mark occurs in elections only.
func IsCandidate(mark string) bool { return mark == "-latch-" || mark == "-n_" }
