package status

import (
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

var errSequenceOverflow = errtext.New(ops.ErrBadArguments, "the sequence numbers are used up, so the order of the clients is lost; delete the path when it is not in use")

// maxListAttempts limits the attempts to list a queue whose znodes are all deleted before they can be read.
const maxListAttempts = 3

// readContenders returns the clients of a lock, election or semaphore in queue order. A client with several
// znodes is represented by its first znode.
func (r *reader) readContenders(path string) (contenders []znode, ok bool) {
	for range maxListAttempts {
		names, listed := r.listChildren(path)
		names, ordered := r.orderClients(path, names)
		var read bool
		contenders, read = r.readZnodes(childPaths(path, names), wantValue)
		ok = listed && ordered && read
		if !ok || len(contenders) > 0 || len(names) == 0 {
			break
		}
	}
	return contenders, ok
}

// orderClients returns the first znode of each client among the children of path, in queue order. ok is false if
// the sequence numbers have overflowed.
func (r *reader) orderClients(path string, children []string) (names []string, ok bool) {
	queue, err := recipelayout.ParseLockQueue(children)
	if err != nil {
		r.recordUnreadable(path, errSequenceOverflow)
	}
	return queue.Clients().Names(), err == nil
}

// readLock reads a lock or an election.
func (r *reader) readLock(path string, kind recipelayout.Kind) *Recipe {
	contenders, ok := r.readContenders(path)
	if ok && len(contenders) == 0 {
		return nil
	}

	// Clients may have left since the listing.
	remaining := make(recipelayout.LockQueue, len(contenders))
	for i, z := range contenders {
		remaining[i], _ = recipelayout.ParseContender(z.name)
	}
	n := remaining.Holders()
	holders, waiters := contenders[:n], contenders[n:]

	recipe := &Recipe{State: Held}
	if kind == recipelayout.Election {
		recipe.State = Led
	}
	recipe.setHolders(holders, ok)
	recipe.setWaiters(waiters, ok)

	hasSession := func(z znode) bool { return !isPersistent(z) }
	orphan := slices.IndexFunc(holders, isPersistent)
	if ok && orphan >= 0 && slices.ContainsFunc(waiters, hasSession) {
		recipe.State = Blocked
		recipe.Trouble = fmt.Sprintf("clients wait for %s, which no session owns", holders[orphan].name)
	}
	return recipe
}

func (r *Recipe) setHolders(holders []znode, ok bool) {
	clients := []Client{}
	for _, c := range holders {
		who, _ := recipelayout.ParseRevocation(c.Data)
		clients = append(clients, newClient(who, c.Stat))
	}
	r.Holders = knownIf(clients, ok)
	r.Since = knownTimeIf(oldestCreationTime(holders), ok)
}

func (r *Recipe) setWaiters(waiters []znode, ok bool) {
	r.Waiters = knownIf(len(waiters), ok)
	r.Oldest = knownTimeIf(oldestCreationTime(waiters), ok)
}
