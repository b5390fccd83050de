package shard_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/shard"
)

func numberedNames(prefix string, n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprint(prefix, i)
	}
	return list
}

// Every key must have an owner, no member may get much more than its fair share, and few keys may move when a
// member leaves.
func TestDivideSpreadsKeysEvenlyAmongMembers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, size := range []struct{ keys, members int }{{1, 3}, {7, 3}, {12, 4}, {100, 7}, {1000, 10}} {
		keys, members := numberedNames("key-", size.keys), numberedNames("host", size.members)
		before := shard.Divide(keys, members)

		load := make(map[string]int)
		for _, m := range before {
			load[m]++
		}
		most := slices.Max(slices.Collect(maps.Values(load)))
		assert.Len(t, before, size.keys, "%+v: assigned keys", size)
		assert.Less(t, float64(most), 1.25*float64(size.keys)/float64(size.members)+1, "%+v: keys of the busiest member", size)

		reversed := slices.Clone(members)
		slices.Reverse(reversed)
		assert.Equal(t, before, shard.Divide(keys, reversed), "%+v: assignment with the members in reverse order", size)

		moved, had := 0, 0
		for gone := range members {
			after := shard.Divide(keys, slices.Delete(slices.Clone(members), gone, gone+1))
			for key, m := range before {
				if m == members[gone] {
					had++
				} else if after[key] != m {
					moved++
				}
			}
		}
		t.Logf("%d keys, %d members: at most %d keys each; %.2f other keys move per key of a departing member", size.keys, size.members, most, float64(moved)/float64(had))
		if size.keys >= 100 {
			assert.LessOrEqual(t, moved, had/2, "%+v: keys moved between the remaining members", size)
		}
	}

	assert.Empty(t, shard.Divide(numberedNames("k", 3), nil), "Divide without members")
}

func TestDivideGivesEveryMemberOneKeyBeforeGivingAnyMemberTwo(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for keys := 1; keys <= 40; keys++ {
		for n := 1; n <= 20; n++ {
			load, members := make(map[string]int), numberedNames("host", n)
			for _, m := range shard.Divide(numberedNames("key-", keys), members) {
				load[m]++
			}
			if most := slices.Max(slices.Collect(maps.Values(load))); most > 1 && len(load) < n {
				t.Errorf("Divide of %v keys left %v of %v members idle and gave one member %v, want no idle member", keys, n-len(load), n, most)
			}
		}
	}
}

// Members that run different zooctl releases must agree on the assignment. The expected digest was computed with
// the released version of Divide.
func TestKeyAssignmentMatchesEarlierReleases(t *testing.T) {
	t.Parallel()

	digest := sha256.New()
	for _, keys := range []int{0, 1, 2, 3, 7, 16, 40, 64, 160, 256} {
		for _, members := range []int{1, 2, 3, 5, 20, 50, 159, 200} {
			fmt.Fprint(digest, shard.Divide(numberedNames("key-", keys), numberedNames("host", members)))
			fmt.Fprint(digest, shard.Divide(append(numberedNames("é", keys), "", "é0"), append(numberedNames("", members), "")))
		}
	}

	const want = "6df203fefdfd13e26b137bdd3ac214ae38efd768b678a3ccfad441a8e684feba"
	if got := hex.EncodeToString(digest.Sum(nil)); got != want {
		t.Errorf("digest of the assignments = %s, want %s", got, want)
	}
}

func BenchmarkDivide(b *testing.B) {
	keys, members := numberedNames("key-", 2000), numberedNames("host", 2000)
	for b.Loop() {
		shard.Divide(keys, members)
	}
}

func TestDivideIgnoresDuplicateMembers(t *testing.T) {
	t.Parallel()
	keys := numberedNames("key-", 100)

	got := shard.Divide(keys, []string{"a", "b", "a", "b"})
	assert.Len(t, got, len(keys), "assigned keys")
	assert.Equal(t, shard.Divide(keys, []string{"a", "b"}), got, "owners of the keys")
}

// With few keys for each member, the load limit decides many owners.
func TestDuplicateMemberGetsNoLargerShare(t *testing.T) {
	t.Parallel()
	keys, members := numberedNames("key-", 40), numberedNames("member-", 20)

	got := shard.Divide(keys, slices.Concat(members, members[:10], members[:10]))
	assert.Equal(t, shard.Divide(keys, members), got, "owners of the keys")
}
