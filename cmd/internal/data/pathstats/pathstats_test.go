package pathstats

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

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

// word returns a name without digits.
func word(i int) string { return string([]byte{'g' + byte(i/20%20), 'g' + byte(i%20)}) }

func named(format string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprintf(format, word(i)))
	}
	return paths
}

func TestPatterns(t *testing.T) {
	t.Parallel()
	type want = map[string]int
	for name, c := range map[string]struct {
		paths []string
		want  want
	}{
		"fixed names stay": {[]string{"/", "/app", "/app/db", "/app/db", "/app/facade"}, want{"/": 1, "/app": 1, "/app/db": 2, "/app/facade": 1}},
		"generated names fold alone": {[]string{
			"/l/lock-0000000007", "/l/123e4567-e89b-12d3-a456-426614174000", "/l/0x0100000a2f3c0001", "/l/" + strings.Repeat("x", 200), "/l/owner",
		}, want{"/l/*": 4, "/l/owner": 1}},
		"four numbered names stay": {numbered("/r%d", 4), want{"/r0": 1, "/r1": 1, "/r2": 1, "/r3": 1}},
		"five numbered names fold": {append(numbered("/t/t%d/log", 5), "/t/config"), want{"/t/*/log": 5, "/t/config": 1}},
		"a wide parent folds":      {named("/s/%s/up", 33), want{"/s/*/up": 33}},
		"cousins count together":   {numbered("/t/t%[1]d/p%[1]d", 5), want{"/t/*/*": 5}},
		"special names stay text":  {[]string{"/*", "/a[1]"}, want{`/\*`: 1, `/a\[1]`: 1}},
		"depth has a limit":        {[]string{strings.Repeat("/a", 33), strings.Repeat("/a", 5000)}, want{strings.Repeat("/a", 32) + "/**": 2}},
	} {
		if got := counts(New(add), c.paths...); !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	if got := counts(New(add), named("/%s", 32)...); len(got) != 32 {
		t.Errorf("32 names gave %v", got)
	}
}

func TestTheRootStaysLiteral(t *testing.T) {
	t.Parallel()
	const root = "/q/job-0000000001"
	got := counts(NewBelow(root, add), root, root+"/part-0000000002")
	if want := (map[string]int{root: 1, root + "/*": 1}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOrderDoesNotMatter(t *testing.T) {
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
		if size, _ := f.root.deepestLargeFork(0); size != f.nodeCount {
			t.Fatalf("seed %d: %d nodes are counted as %d", seed, size, f.nodeCount)
		}
		slices.Reverse(paths)
		if second := counts(New(add), paths...); !maps.Equal(first, second) {
			t.Fatalf("seed %d: forwards %v, backwards %v", seed, first, second)
		}
	}
}

// narrowPath returns paths that no rule folds: 10 names at each of 7 levels.
func narrowPath(i int) string {
	path := append(make([]byte, 0, 32), "/big"...)
	for range 7 {
		path = append(path, '/', 'g'+byte(i%10))
		i /= 10
	}
	return string(path)
}

func TestTenMillionPathsNeedLittleMemory(t *testing.T) {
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
			t.Fatalf("%d nodes after %d paths", f.nodeCount, i)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if after.HeapAlloc > before.HeapAlloc+20<<20 {
		t.Errorf("the heap has grown from %d to %d bytes", before.HeapAlloc, after.HeapAlloc)
	}
	all, sum := counts(f), 0
	for _, n := range all {
		sum += n
	}
	if sum != total || all["/app/config"] != 1 {
		t.Errorf("%d paths are counted, and /app/config %d times", sum, all["/app/config"])
	}
}

func TestDeepRandomPathsStayWithinTheLimit(t *testing.T) {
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
			t.Fatalf("%d nodes", f.nodeCount)
		}
	}
}
