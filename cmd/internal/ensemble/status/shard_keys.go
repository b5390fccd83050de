package status

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// ShardKey is a key of 'pool shard', and the member that holds its lock.
type ShardKey struct {
	Key    string    `json:"key"`
	Member string    `json:"member,omitempty"` // "" if no member holds the key
	Since  time.Time `json:"since,omitzero"`   // when the member requested the lock
}

// ShardKeys returns the keys of 'pool shard' at path, sorted. isShards is false if path has another layout.
//
// The members store only a digest of their keys. A key without a member is therefore known only until the servers
// delete its empty lock znode, or while a member reports it as failing.
func ShardKeys(ctx context.Context, conn *ops.Conn, path string) (keys []ShardKey, isShards bool, err error) {
	r := newLoneReader(ctx, conn)
	keys, isShards = r.readShardKeys(path)
	if r.err == nil && isShards && len(r.unreadable) > 0 {
		return nil, true, r.unreadable
	}
	return keys, isShards, r.err
}

func (r *reader) readShardKeys(path string) (keys []ShardKey, isShards bool) {
	names, _ := r.listChildren(path)
	locks := filterNames(names, recipelayout.IsShardKey)
	if !slices.Contains(names, recipelayout.ShardMembers) || (len(locks) == 0 && len(names) > 1) {
		return nil, false
	}

	members, _ := r.readChildren(ops.Join(path, recipelayout.ShardMembers), wantValue)
	byKey := make(map[string]ShardKey)
	for _, z := range members {
		member, ok := recipelayout.ParseShardMember(z.Data)
		if !ok {
			return nil, false
		}
		for _, f := range member.Failing {
			byKey[f.Key] = ShardKey{Key: f.Key}
		}
	}

	for _, key := range r.readKeyLocks(childPaths(path, locks)) {
		byKey[key.Key] = key
	}
	return slices.SortedFunc(maps.Values(byKey), compareKeys), true
}

// readKeyLocks returns the key and the holder of each lock.
func (r *reader) readKeyLocks(paths []string) []ShardKey {
	locks, _ := r.readZnodes(paths, wantNames)

	// Read the waiters too, because a holder may leave after the listing.
	var nodes []string
	for _, lock := range locks {
		names, _ := r.orderClients(lock.path, lock.Children)
		nodes = append(nodes, childPaths(lock.path, names)...)
	}
	clients, _ := r.readZnodes(nodes, wantValue)

	holders := make(map[string]znode)
	for _, z := range slices.Backward(clients) {
		holders[ops.Parent(z.path)] = z
	}

	keys := make([]ShardKey, len(locks))
	for i, lock := range locks {
		keys[i].Key = recipelayout.ShardKeyOf(lock.name)
		if holder, isHeld := holders[lock.path]; isHeld {
			who, _ := recipelayout.ParseRevocation(holder.Data)
			keys[i].Member = sanitizeName(who)
			keys[i].Since = creationTime(holder.Stat)
		}
	}
	return keys
}

// compareKeys orders keys alphabetically, except that a final number is compared by its length first, so that
// "part-9" precedes "part-10".
func compareKeys(a, b ShardKey) int {
	stem := func(k ShardKey) string { return strings.TrimRight(k.Key, "0123456789") }
	return cmp.Or(cmp.Compare(stem(a), stem(b)), cmp.Compare(len(a.Key), len(b.Key)), cmp.Compare(a.Key, b.Key))
}
