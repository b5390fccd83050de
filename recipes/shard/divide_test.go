package shard_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/shard"
)

func names(prefix string, n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprint(prefix, i)
	}
	return list
}

// Every key has an owner, no member has more than its maximum, and few keys move when a member
// leaves.
func TestDivisionIsEvenAndStable(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, size := range []struct{ keys, members int }{{1, 3}, {7, 3}, {12, 4}, {100, 7}, {1000, 10}} {
		keys, members := names("key-", size.keys), names("host", size.members)
		before := shard.Divide(keys, members)
		load := make(map[string]int)
		for _, m := range before {
			load[m]++
		}
		most := slices.Max(slices.Collect(maps.Values(load)))
		if fair := float64(size.keys) / float64(size.members); len(before) != size.keys || float64(most) >= 1.25*fair+1 {
			t.Errorf("%v: %d keys are divided, and one member has %d", size, len(before), most)
		}
		mixed := slices.Clone(members)
		slices.Reverse(mixed)
		if !maps.Equal(before, shard.Divide(keys, mixed)) {
			t.Errorf("%v: the order of the members matters", size)
		}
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
		t.Logf("%d keys, %d members: at most %d each; when one goes, %.2f others move for each key of its own", size.keys, size.members, most, float64(moved)/float64(had))
		if size.keys >= 100 && moved > had/2 {
			t.Errorf("%v: too many", size)
		}
	}
	if len(shard.Divide(names("k", 3), nil)) != 0 {
		t.Error("keys have an owner although there is no member")
	}
}

func TestNoMemberIsWithoutKeysWhileAnotherHasTwo(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for keys := 1; keys <= 40; keys++ {
		for n := 1; n <= 20; n++ {
			load, members := make(map[string]int), names("host", n)
			for _, m := range shard.Divide(names("key-", keys), members) {
				load[m]++
			}
			if most := slices.Max(slices.Collect(maps.Values(load))); most > 1 && len(load) < n {
				t.Errorf("%d keys: %d of %d members have none, one has %d", keys, n-len(load), n, most)
			}
		}
	}
}

// Members of different releases must agree on the assignment. The digest is that of the released Divide.
func TestDivisionNeverChanges(t *testing.T) {
	t.Parallel()
	digest := sha256.New()
	for _, keys := range []int{0, 1, 2, 3, 7, 16, 40, 64, 160, 256} {
		for _, members := range []int{1, 2, 3, 5, 20, 50, 159, 200} {
			fmt.Fprint(digest, shard.Divide(names("key-", keys), names("host", members)))
			fmt.Fprint(digest, shard.Divide(append(names("é", keys), "", "é0"), append(names("", members), "", "0", "0")))
		}
	}
	const want = "c530b1db0a02f4f5d24312a9b4c6b6d6e3ef77972d01db5b998bef67bd3e5d1f"
	if got := hex.EncodeToString(digest.Sum(nil)); got != want {
		t.Errorf("digest of the assignments = %s, want %s", got, want)
	}
}

func BenchmarkDivide(b *testing.B) {
	keys, members := names("key-", 2000), names("host", 2000)
	for b.Loop() {
		shard.Divide(keys, members)
	}
}
