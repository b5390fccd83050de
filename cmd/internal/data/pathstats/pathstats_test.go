package pathstats

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func add(into, from *int) { *into += *from }

func counts(f *Aggregator[int], paths ...string) map[string]int {
	for _, path := range paths {
		*f.CountersFor(path)++
	}
	all := map[string]int{}
	for p, n := range f.All() {
		all[p] += *n
	}
	return all
}

func numbered(format string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprintf(format, i))
	}
	return paths
}

// The word function returns a two-letter znode name derived from i.
func word(i int) string { return string([]byte{'g' + byte(i/20%20), 'g' + byte(i%20)}) }

func named(format string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprintf(format, word(i)))
	}
	return paths
}

func TestAggregatorGroupsSimilarPathsIntoWildcardPatterns(t *testing.T) {
	t.Parallel()

	type want = map[string]int
	for name, c := range map[string]struct {
		paths []string
		want  want
	}{
		"fixed names stay": {[]string{"/", "/app", "/app/db", "/app/db", "/app/facade"}, want{"/": 1, "/app": 1, "/app/db": 2, "/app/facade": 1}},
		"generated names always merge": {[]string{
			"/l/lock-0000000007", "/l/123e4567-e89b-12d3-a456-426614174000", "/l/0x0100000a2f3c0001", "/l/" + strings.Repeat("x", 200), "/l/owner",
		}, want{"/l/*": 4, "/l/owner": 1}},
		"four numbered names stay":  {numbered("/r%d", 4), want{"/r0": 1, "/r1": 1, "/r2": 1, "/r3": 1}},
		"five numbered names merge": {append(numbered("/t/t%d/log", 5), "/t/config"), want{"/t/*/log": 5, "/t/config": 1}},
		"many siblings merge":       {named("/s/%s/up", 33), want{"/s/*/up": 33}},
		"merging spans parents":     {numbered("/t/t%[1]d/p%[1]d", 5), want{"/t/*/*": 5}},
		"glob syntax is escaped":    {[]string{"/*", "/a[1]"}, want{`/\*`: 1, `/a\[1]`: 1}},
		"depth has a limit":         {[]string{strings.Repeat("/a", 33), strings.Repeat("/a", 5000)}, want{strings.Repeat("/a", 32) + "/**": 2}},
	} {
		assert.Equal(t, c.want, counts(New(add), c.paths...), "patterns, %s", name)
	}

	assert.Len(t, counts(New(add), named("/%s", 32)...), 32, "patterns for 32 distinct names")
}

func TestGroupingPathsNeverReplacesTheRootPathWithAWildcard(t *testing.T) {
	t.Parallel()
	const root = "/q/job-0000000001"
	got := counts(NewBelow(root, add), root, root+"/part-0000000002")
	assert.Equal(t, (map[string]int{root: 1, root + "/*": 1}), got, "patterns below the root")
}

func TestPatternsDoNotDependOnInputOrder(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		words, numbers := 1+r.IntN(45), 1+r.IntN(7)
		paths := make([]string, 300)
		for i := range paths {
			for range 1 + r.IntN(4) {
				paths[i] += "/" + []string{word(r.IntN(words)), fmt.Sprint(word(r.IntN(3)), r.IntN(numbers)), fmt.Sprintf("%010d", i)}[r.IntN(3)]
			}
		}

		f := New(add)
		first := counts(f, paths...)
		size, _ := f.root.deepestLargeFork(0)
		require.Equal(t, f.nodeCount, size, "node count, seed %d", seed)

		slices.Reverse(paths)
		require.Equal(t, counts(New(add), paths...), first, "patterns for the reversed input, seed %d", seed)
	}
}

// narrowPath returns the ith path of a tree with 7 levels and 10 names per level. Ten siblings are too few for the
// aggregator to replace their names with a wildcard.
func narrowPath(i int) string {
	path := append(make([]byte, 0, 32), "/big"...)
	for range 7 {
		path = append(path, '/', 'g'+byte(i%10))
		i /= 10
	}
	return string(path)
}

func TestAggregatingTenMillionPathsUsesAtMost20MiB(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	const total = 10_000_000
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)

	f := New(add)
	*f.CountersFor("/app/config")++
	for i := range total - 1 {
		*f.CountersFor(narrowPath(i * 7919 % total))++
		if f.nodeCount > maxNodes+maxDepth+1 {
			t.Fatalf("got %d nodes after %d paths, want at most %d", f.nodeCount, i, maxNodes+maxDepth+1)
		}
	}

	runtime.GC()
	runtime.ReadMemStats(&after)
	assert.LessOrEqual(t, after.HeapAlloc, before.HeapAlloc+20<<20, "heap size after adding the paths")

	all, sum := counts(f), 0
	for _, n := range all {
		sum += n
	}
	assert.Equal(t, total, sum, "sum of all path counts")
	assert.Equal(t, 1, all["/app/config"], "count for /app/config")
}

func TestPathStatisticsUseBoundedMemoryForDeepRandomPaths(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	r := rand.New(rand.NewPCG(1, 0))
	f := New(add)
	for range 5000 {
		var path strings.Builder
		for range r.IntN(40) {
			path.WriteString("/" + word(r.IntN(2)))
		}
		*f.CountersFor(path.String())++
		if f.nodeCount > maxNodes+maxDepth+1 {
			t.Fatalf("got %d nodes, want at most %d", f.nodeCount, maxNodes+maxDepth+1)
		}
	}
}
