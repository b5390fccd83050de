package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// readGroup reads a znode whose children are all ephemeral. Such a znode is normally a group. If the child
// names are UUIDs, it may instead be a kazoo Semaphore or a double barrier that has not opened yet.
func (r *reader) readGroup(path string) *Recipe {
	members, ok := r.readChildren(path, wantStat)
	if (ok && len(members) == 0) || slices.ContainsFunc(members, isPersistent) {
		return nil
	}

	var names []string
	for _, z := range members {
		names = append(names, z.name)
	}
	if ok && len(filterNames(names, recipelayout.IsUUID)) == len(names) {
		if recipe := r.readSemaphoreOrBarrier(path, names); recipe != nil {
			return recipe
		}
	}

	if slices.ContainsFunc(names, recipelayout.IsPartyMember) {
		var read bool
		members, read = r.readZnodes(childPaths(path, names), wantValue)
		ok = ok && read
	}
	return &Recipe{State: Active, Members: knownIf(clientsByAge(members, memberID), ok)}
}

// readSemaphoreOrBarrier reads a znode whose child names are UUIDs. It returns nil if the znode is neither a
// semaphore nor a barrier.
func (r *reader) readSemaphoreOrBarrier(path string, names []string) *Recipe {
	if recipelayout.IsHexUUID(names[0]) {
		if recipe := r.readSemaphore(path); recipe != nil {
			return recipe
		}
	}
	first, _ := r.readZnode(ops.Join(path, names[0]), wantValue)
	if strings.HasPrefix(string(first.Data), "{") { // an instance in Curator's ServiceDiscovery
		return nil
	}
	return r.readBarrier(path)
}

func isPersistent(z znode) bool { return z.Stat.EphemeralOwner == 0 }

func byCreation(a, b znode) int { return cmp.Compare(a.Stat.Czxid, b.Stat.Czxid) }

// clientsByAge returns the clients that have created the znodes, the oldest first.
func clientsByAge(all []znode, name func(znode) string) []Client {
	slices.SortFunc(all, byCreation)
	list := make([]Client, len(all))
	for i, z := range all {
		list[i] = newClient(name(z), z.Stat)
	}
	return list
}

func znodeName(z znode) string { return z.name }

func memberID(z znode) string {
	if recipelayout.IsPartyMember(z.name) {
		return string(z.Data)
	}
	return recipelayout.MemberID(z.name)
}
