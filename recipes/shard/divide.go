package shard

import (
	"cmp"
	"hash/fnv"
	"slices"
)

// Divide maps each key to a member. The result does not depend on the order of the names, and is empty if
// there are no members.
//
// It uses rendezvous hashing with bounded load. A key goes to the member with the highest score, a hash of
// both names. If that member is full, the key goes to the member with the next highest score. A departing
// member's keys are therefore spread over many others, and a new member takes a few keys from each.
func Divide(keys, members []string) map[string]string {
	owner := make(map[string]string, len(keys))
	if len(members) == 0 {
		return owner
	}
	type pair struct {
		key, member string
		score       uint64
	}
	keys = slices.Clone(keys)
	slices.Sort(keys)
	keys = slices.Compact(keys)
	pairs := make([]pair, 0, len(keys)*len(members))
	for _, k := range keys {
		for _, m := range members {
			pairs = append(pairs, pair{k, m, score(k, m)})
		}
	}
	// Assign the highest-scoring pairs first, so that a member that reaches its limit keeps its
	// highest-scoring keys.
	slices.SortFunc(pairs, func(a, b pair) int {
		return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.key, b.key), cmp.Compare(a.member, b.member))
	})
	load, maxLoad := make(map[string]int, len(members)), maxKeysPerMember(len(keys), len(members))
	for _, p := range pairs {
		if _, placed := owner[p.key]; !placed && load[p.member] < maxLoad {
			owner[p.key] = p.member
			load[p.member]++
		}
	}
	// Give each member that has no keys one key from a member that has several. One pass is enough: no member
	// gets a second key here, so a key that cannot be moved now could not be moved later.
	for _, p := range pairs {
		if from := owner[p.key]; load[p.member] == 0 && load[from] > 1 {
			owner[p.key] = p.member
			load[p.member]++
			load[from]--
		}
	}
	return owner
}

// maxKeysPerMember returns 1.25 times the average number of keys per member, rounded up.
func maxKeysPerMember(keys, members int) int { return (5*keys + 4*members - 1) / (4 * members) }

// score returns the rendezvous hash of a key and a member. The FNV hash is mixed with MurmurHash3's
// finalizer, so that similar names get unrelated scores.
func score(key, member string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(member + "\x00" + key)) // never fails
	x := h.Sum64()
	for _, factor := range []uint64{0xff51afd7ed558ccd, 0xc4ceb9fe1a85ec53} {
		x ^= x >> 33
		x *= factor
	}
	return x ^ x>>33
}
