package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// isShared reports whether a client in the queue of a lock is a reader.
func isShared(z znode) bool {
	mark, _, _ := recipelayout.SplitLockName(z.name)
	return recipelayout.IsReader(mark)
}

var errSequenceOverflow = errtext.New(ops.ErrBadArguments, "the sequence numbers are used up, so the order of the clients is lost; delete the path when it is not in use")

// maxListAttempts limits the attempts to list a queue whose znodes are all deleted before they can be read.
const maxListAttempts = 3

// readContenders returns the clients of a lock, election or semaphore in queue order. A client with several
// znodes is represented by its first znode.
func (r *reader) readContenders(path string) (contenders []znode, ok bool) {
	for range maxListAttempts {
		names, listed := r.listChildren(path)
		names, ordered := firstZnodePerClient(names)
		if !ordered {
			r.recordUnreadable(path, errSequenceOverflow)
		}
		var read bool
		contenders, read = r.readZnodes(childPaths(path, names), wantValue)
		ok = listed && ordered && read
		if !ok || len(contenders) > 0 || len(names) == 0 {
			break
		}
	}
	return contenders, ok
}

// firstZnodePerClient returns the first znode of each client among names, in queue order. ordered is false if
// the sequence numbers have overflowed.
func firstZnodePerClient(names []string) (first []string, ordered bool) {
	type entry struct{ name, number, party string }
	var entries []entry
	for _, name := range names {
		mark, number, queues := recipelayout.SplitLockName(name)
		if strings.HasPrefix(number, "-") {
			return nil, false
		}
		if queues {
			entries = append(entries, entry{name, number, recipelayout.ContenderID(name, mark, number)})
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.name, b.name)) })

	seen := make(map[string]bool)
	for _, e := range entries {
		if !seen[e.party] {
			first = append(first, e.name)
		}
		seen[e.party] = true
	}
	return first, true
}

// readLock reads a lock or an election.
func (r *reader) readLock(path string, kind recipelayout.Kind) *Recipe {
	contenders, ok := r.readContenders(path)
	if ok && len(contenders) == 0 {
		return nil
	}

	n := min(1, len(contenders))
	for n < len(contenders) && isShared(contenders[0]) && isShared(contenders[n]) {
		n++
	}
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
