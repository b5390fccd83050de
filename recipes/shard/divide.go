package shard

import (
	"cmp"
	"slices"
)

// Divide maps each key to a member. The result does not depend on the order of the names or on
// duplicates among them, and is empty if there are no members.
//
// It uses rendezvous hashing with bounded load. A key goes to the member with the highest score, a hash of
// both names. If that member is full, the key goes to the member with the next highest score. A departing
// member's keys are therefore spread over many others, and a new member takes a few keys from each.
func Divide(keys, members []string) map[string]string {
	owners := make(map[string]string, len(keys))
	if len(members) == 0 {
		return owners
	}

	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
	members = slices.Compact(slices.Sorted(slices.Values(members)))
	maxLoad := maxKeysPerMember(len(keys), len(members))
	seeds := make([]uint64, len(members))
	for m, name := range members {
		seeds[m] = fnv1a(fnvOffset, name+"\x00")
	}

	owner, load := make([]int, len(keys)), make([]int, len(members))
	assign := func(k, m int) {
		owner[k], owners[keys[k]] = m, members[m]
		load[m]++
	}

	// Assign the highest-scoring pairs first, so that a member that reaches its limit keeps its
	// highest-scoring keys.
	matchGreedily(len(keys), len(members),
		func(_, m int) bool { return load[m] < maxLoad },
		func(k, m int) uint64 { return score(seeds[m], keys[k]) },
		assign)

	// Give each member that has no keys one key from a member that has several.
	matchGreedily(len(members), len(keys),
		func(m, k int) bool { return load[m] == 0 && load[owner[k]] > 1 },
		func(m, k int) uint64 { return score(seeds[m], keys[k]) },
		func(m, k int) {
			load[owner[k]]--
			assign(k, m)
		})

	return owners
}

// matchGreedily matches each row with at most one column. It calls match for the allowed pairs in order of
// descending score, and prefers lower indexes in a tie. A pair that is not allowed must never become allowed.
// It is therefore enough to keep each row's best pair, and to replace that pair if it is no longer allowed.
func matchGreedily(rows, columns int, allowed func(row, column int) bool, scoreOf func(row, column int) uint64, match func(row, column int)) {
	type pair struct {
		row, column int
		score       uint64
	}

	best := func(row int) (p pair, ok bool) {
		for column := range columns {
			if !allowed(row, column) {
				continue
			}
			if s := scoreOf(row, column); !ok || s > p.score {
				p, ok = pair{row, column, s}, true
			}
		}
		return p, ok
	}

	bestFirst := func(a, b pair) int { return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.row, b.row)) }
	var pending []pair
	for row := range rows {
		if p, ok := best(row); ok {
			pending = append(pending, p)
		}
	}
	slices.SortFunc(pending, bestFirst)

	for len(pending) > 0 {
		p := pending[0]
		pending = pending[1:]
		if allowed(p.row, p.column) {
			match(p.row, p.column)
		} else if next, ok := best(p.row); ok {
			at, _ := slices.BinarySearchFunc(pending, next, bestFirst)
			pending = slices.Insert(pending, at, next)
		}
	}
}

// maxKeysPerMember returns 1.25 times the average number of keys per member, rounded up.
func maxKeysPerMember(keys, members int) int { return (5*keys + 4*members - 1) / (4 * members) }

// The parameters of the 64-bit FNV hash.
const (
	fnvOffset = 14695981039346656037
	fnvPrime  = 1099511628211
)

// fnv1a continues the FNV-1a hash h with text. Package hash/fnv cannot cheaply resume from a common prefix.
func fnv1a(h uint64, text string) uint64 {
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * fnvPrime
	}
	return h
}

// score returns the rendezvous hash of a key and the member whose name hashes to seed. The FNV hash is mixed
// with MurmurHash3's finalizer, so that similar names get unrelated scores.
func score(seed uint64, key string) uint64 {
	x := fnv1a(seed, key)
	for _, factor := range []uint64{0xff51afd7ed558ccd, 0xc4ceb9fe1a85ec53} {
		x ^= x >> 33
		x *= factor
	}
	return x ^ x>>33
}
