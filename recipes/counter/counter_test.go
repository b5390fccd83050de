package counter_test

import (
	"errors"
	"math"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/counter"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func add(t *testing.T, k *counter.Counter, delta, want int64) {
	t.Helper()
	if got, err := k.Add(t.Context(), delta); err != nil || got != want {
		t.Fatalf("%d, want %d: %v", got, want, err)
	}
}

// The bytes are those of kazoo's Counter and of Curator's SharedCount and DistributedAtomicLong.
func TestFormatsAreThoseOfOtherClients(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	for _, f := range []struct {
		format counter.Format
		bytes  string
		most   int64
	}{
		{counter.Text, "-258", math.MaxInt64},
		{counter.Int32, "\xff\xff\xfe\xfe", math.MaxInt32},
		{counter.Int64, "\xff\xff\xff\xff\xff\xff\xfe\xfe", math.MaxInt64},
	} {
		path := "/n/" + string(f.format)
		k := counter.New(c, path, f.format)
		add(t, k, 42, 42)
		add(t, k, -300, -258)
		if data, _, err := c.Get(t.Context(), path); err != nil || string(data) != f.bytes {
			t.Errorf("%s: %q, %v", f.format, data, err)
		}
		if now, swapped, err := k.Swap(t.Context(), 7, 8); err != nil || swapped || now != -258 {
			t.Errorf("%s: swapped for another value: %d, %v", f.format, now, err)
		}
		if now, swapped, err := k.Swap(t.Context(), -258, f.most); err != nil || !swapped || now != f.most {
			t.Errorf("%s: not swapped: %d, %v", f.format, now, err)
		}
		if now, err := k.Add(t.Context(), 1); !errors.Is(err, counter.ErrRange) {
			t.Errorf("%s: wrapped around to %d: %v", f.format, now, err)
		}
		if now, err := k.Get(t.Context()); err != nil || now != f.most {
			t.Errorf("%s: %d, %v", f.format, now, err)
		}
	}
}

func TestTextIsNotReadAsInteger(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	for _, text := range []string{"1234", "-999", "12345678", "-1234567"} {
		if _, err := c.Create(t.Context(), "/n", []byte(text), ops.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		format := counter.Int32
		if len(text) == 8 {
			format = counter.Int64
		}
		k := counter.New(c, "/n", format)
		if v, err := k.Get(t.Context()); !errors.Is(err, counter.ErrFormat) {
			t.Errorf("%q is read as %d: %v", text, v, err)
		}
		if v, err := k.Add(t.Context(), 1); !errors.Is(err, counter.ErrFormat) {
			t.Errorf("%q is changed to %d: %v", text, v, err)
		}
		if data, _, err := c.Get(t.Context(), "/n"); err != nil || string(data) != text {
			t.Errorf("%q has become %q: %v", text, data, err)
		}
		if err := c.Delete(t.Context(), "/n", ops.Any); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNoChangeIsLostWhenTheVersionWraps(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 3)
	t.Run("past -1", func(t *testing.T) {
		const adders, each = 4, 10
		addr := withVersionsMoved(t, clustertest.First(s), -adders*each/2)
		var wg sync.WaitGroup
		for range adders {
			k := counter.New(clustertest.Dial(t, addr), "/past", counter.Text)
			wg.Go(func() {
				for range each {
					if _, err := k.Add(t.Context(), 1); err != nil {
						t.Error(err)
					}
				}
			})
		}
		wg.Wait()
		if v, err := counter.New(clustertest.Dial(t, s), "/past", counter.Text).Get(t.Context()); err != nil || v != adders*each {
			t.Errorf("%d, want %d: %v", v, adders*each, err)
		}
	})
	t.Run("at -1", func(t *testing.T) { // another client can leave a znode there
		k := counter.New(clustertest.Dial(t, withVersionsMoved(t, clustertest.First(s), -1)), "/at", counter.Text)
		if v, err := k.Add(t.Context(), 1); !errors.Is(err, counter.ErrRange) {
			t.Fatalf("changed to %d at version -1: %v", v, err)
		}
		if err := k.Set(t.Context(), 5); err != nil {
			t.Fatal(err)
		}
		add(t, k, 1, 6)
	})
	t.Run("next", func(t *testing.T) {
		c := clustertest.Dial(t, withVersionsMoved(t, clustertest.First(s), math.MaxInt32-2))
		for want := uint32(math.MaxInt32 - 1); want < math.MaxInt32+4; want++ {
			if n, err := counter.Next(t.Context(), c, "/next"); err != nil || n != want {
				t.Fatalf("%d, want %d: %v", n, want, err)
			}
		}
		c = clustertest.Dial(t, withVersionsMoved(t, clustertest.First(s), -2))
		if n, err := counter.Next(t.Context(), c, "/last"); err != nil || n != math.MaxUint32 {
			t.Errorf("%d: %v", n, err)
		}
		if n, err := counter.Next(t.Context(), c, "/last"); !errors.Is(err, counter.ErrRange) {
			t.Errorf("%d was returned again: %v", n, err)
		}
	})
}

func TestNextNumbersAreUniqueAndReplaceNoValue(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 3)
	var mu sync.Mutex
	got := make(map[uint32]bool)
	var wg sync.WaitGroup
	for range 5 {
		c := clustertest.Dial(t, s)
		wg.Go(func() {
			last := uint32(0)
			for range 20 {
				n, err := counter.Next(t.Context(), c, "/a/next")
				mu.Lock()
				if err != nil || got[n] || n <= last {
					t.Errorf("%d after %d: %v", n, last, err)
				}
				got[n], last = true, n
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	c := clustertest.Dial(t, s)
	add(t, counter.New(c, "/value", counter.Text), 3, 3)
	if n, err := counter.Next(t.Context(), c, "/value"); !errors.Is(err, counter.ErrFormat) {
		t.Errorf("a value was replaced for %d: %v", n, err)
	}
}

// The sum contains every confirmed addition, and some of those with an unknown outcome.
func TestLostConnectionsAddNothingTwice(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 3)
	const adders, each = 4, 50
	var confirmed, unknown atomic.Int64
	var wg sync.WaitGroup
	var links []*wiretest.Proxy
	for addr := range strings.SplitSeq(s, ",") {
		links = append(links, wiretest.NewProxy(t, addr))
	}
	for range adders {
		c := clustertest.Dial(t, links[0].Addr+","+links[1].Addr+","+links[2].Addr)
		k := counter.New(c, "/n", counter.Text)
		wg.Go(func() {
			for range each {
				switch _, err := k.Add(t.Context(), 1); {
				case err == nil:
					confirmed.Add(1)
				case errors.Is(err, ops.ErrOutcomeUnknown):
					unknown.Add(1)
				default:
					t.Error(err)
				}
			}
		})
	}
	const breaks = 15 // each after some additions
	for i := range breaks {
		clustertest.Until(t, "some additions are applied", func() bool { return t.Failed() || confirmed.Load()+unknown.Load() >= int64(i+1)*adders*each/(breaks+1) })
		links[i%len(links)].Sever()
	}
	wg.Wait()
	c := clustertest.Dial(t, s)
	if err := c.Sync(t.Context(), "/n"); err != nil {
		t.Fatal(err)
	}
	sum, err := counter.New(c, "/n", counter.Text).Get(t.Context())
	t.Logf("%d confirmed, %d unknown, sum %d, %d lost connections", confirmed.Load(), unknown.Load(), sum, breaks)
	if err != nil || sum < confirmed.Load() || sum > confirmed.Load()+unknown.Load() {
		t.Errorf("%d confirmed, %d unknown, but the sum is %d: %v", confirmed.Load(), unknown.Load(), sum, err)
	}
}

func TestCounterNeedsOnlyThePermissionsOfItsWrite(t *testing.T) {
	t.Parallel()
	c, ctx := clustertest.Dial(t, clustertest.Start(t, 1)), t.Context()
	for _, perms := range []string{"wa", "rwa"} {
		path := "/" + perms
		acl, parseErr := ops.ParseACL("world:anyone:" + perms)
		_, createErr := c.Create(ctx, path+"/lock-0000000000", nil, ops.CreateOptions{Parents: true})
		_, aclErr := c.SetACL(ctx, path, []ops.ACL{acl}, ops.Any)
		if err := errors.Join(parseErr, createErr, aclErr, counter.New(c, path, counter.Text).Set(ctx, 2)); err != nil {
			t.Errorf("%s: %v", perms, err)
		}
		acl.Perms = wire.PermAll // the next test on these servers deletes it
		if _, err := c.SetACL(ctx, path, []ops.ACL{acl}, ops.Any); err != nil {
			t.Error(err)
		}
	}
}

func TestCounterInAZnodeThatOnceHadAChildGetsNone(t *testing.T) {
	t.Parallel()
	c, ctx := clustertest.Dial(t, clustertest.Start(t, 1)), t.Context()
	_, err := c.Create(ctx, "/d/x", nil, ops.CreateOptions{Parents: true})
	if err := errors.Join(err, c.Delete(ctx, "/d/x", ops.Any)); err != nil {
		t.Fatal(err)
	}
	add(t, counter.New(c, "/d", counter.Text), 1, 1)
	if err := c.Delete(ctx, "/d", ops.Any); err != nil {
		t.Error(err)
	}
}
