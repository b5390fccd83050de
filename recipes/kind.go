package recipes

import (
	"errors"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// Kind is the type of lock that a client requests. Other clients recognize it from the znode names.
type Kind int

// The supported kinds of lock.
const (
	Mutex    Kind = iota // an exclusive lock
	Writer               // the exclusive counterpart of [Reader]; equivalent to Mutex
	Reader               // a lock that readers share, while no writer holds it
	Latch                // leadership, compatible with Curator's LeaderLatch
	Permit               // a semaphore permit, compatible with Curator's InterProcessSemaphoreV2
	Selector             // leadership, compatible with Curator's LeaderSelector
)

// Layout selects the znode naming scheme, which determines the client libraries that recognize the lock. This
// package waits for the clients of all libraries regardless of layout.
//
// With the zero value, all libraries respect a lock or a leader. Under Kazoo and Both, a [Reader] shares the lock
// with kazoo's ReadLock, but kazoo's Lock does not wait for the reader. Under Curator, a candidate has a single
// znode, which only the Curator class that matches its [Kind] recognizes.
type Layout string

// The supported layouts.
const (
	Curator Layout = "curator"
	Kazoo   Layout = "kazoo" // keeps the parent znode when it is empty, because kazoo's Lock fails without it
	Both    Layout = "both"  // same as Kazoo
)

// Set parses a layout name. It implements flag.Value.
func (l *Layout) Set(s string) error {
	switch Layout(s) {
	case Curator, Kazoo, Both:
		*l = Layout(s)
		return nil
	}
	return errors.New("the layout must be curator, kazoo or both")
}

// String returns the layout name.
func (l *Layout) String() string { return string(*l) }

// Type returns the name of the value for help texts.
func (*Layout) Type() string { return "layout" }

// Znode name prefixes, to which the server appends the sequence number. Each library considers only names
// that contain its own marker, such as "-lock-", so a lock needs one znode per marker.
//
// GUID stands for a random UUID, and HEX for the same UUID without hyphens. Older versions of go-zookeeper
// fail on a name with a hyphen anywhere but before the sequence number, so HEX is used wherever possible.
const (
	curatorLock  = "_c_GUID-lock-"    // InterProcessMutex, LeaderSelector, go-zookeeper
	curatorWrite = "_c_HEX__WRIT__"   // InterProcessReadWriteLock.writeLock()
	curatorRead  = "_c_GUID-__READ__" // InterProcessReadWriteLock.readLock()
	curatorLatch = "_c_GUID-latch-"   // LeaderLatch
	curatorLease = "_c_GUID-lease-"   // InterProcessSemaphoreV2
	kazooLock    = "HEX__lock__"      // Lock, WriteLock, Election
	kazooRead    = "HEX__rlock__"     // ReadLock

	// readerForCuratorLock is a reader's extra znode, which makes clients that use curatorLock wait.
	readerForCuratorLock = "_c_HEX__READ__lock-"
	// readerForKazooLock is a reader's extra znode, which makes clients that use kazooLock wait.
	readerForKazooLock = "HEX__READ____lock__"
)

// namePatterns returns the name prefixes of the znodes that a client creates in one queue. The first znode is
// the one shown in messages.
func namePatterns(k Kind, l Layout) []string {
	kazoo := l == Kazoo || l == Both
	switch {
	case k == Reader && kazoo:
		return []string{curatorRead, readerForCuratorLock, kazooRead}
	case k == Reader:
		return []string{curatorRead, readerForCuratorLock, readerForKazooLock}
	case k == Latch && l == Curator:
		return []string{curatorLatch}
	case k == Latch:
		return []string{curatorLatch, curatorLock, kazooLock}
	case k == Selector && l == Curator:
		return []string{curatorLock}
	case k == Selector:
		return []string{curatorLock, curatorLatch, kazooLock}
	case k == Permit:
		return []string{curatorLease}
	case kazoo:
		// These must match the names that the first zooctl release uses.
		return []string{curatorLock, "_c_GUID-__WRIT__", kazooLock}
	}
	return []string{curatorLock, curatorWrite, kazooLock}
}

// nodePrefixes returns the paths, without sequence numbers, of the znodes that one client creates to join the
// wait queue at path. hex is guid without its hyphens.
func nodePrefixes(path string, k Kind, l Layout, guid, hex string) (all []string) {
	fill := strings.NewReplacer("GUID", guid, "HEX", hex)
	for _, p := range namePatterns(k, l) {
		all = append(all, ops.Join(path, fill.Replace(p)))
	}
	return all
}
