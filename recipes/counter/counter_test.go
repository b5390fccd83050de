package counter_test

import (
	"errors"
	"math"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func requireAdd(t *testing.T, k *counter.Counter, delta, want int64) {
	t.Helper()
	got, err := k.Add(t.Context(), delta)
	require.NoError(t, err, "Add(%v)", delta)
	require.Equal(t, want, got, "Add(%v)", delta)
}

// The stored bytes must match kazoo's Counter and Curator's SharedCount and DistributedAtomicLong.
func TestCounterStoresSameBytesAsKazooAndCurator(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	for _, f := range []struct {
		format   counter.Format
		bytes    string
		maxValue int64
	}{
		{counter.Text, "-258", math.MaxInt64},
		{counter.Int32, "\xff\xff\xfe\xfe", math.MaxInt32},
		{counter.Int64, "\xff\xff\xff\xff\xff\xff\xfe\xfe", math.MaxInt64},
	} {
		path := "/n/" + string(f.format)
		k := counter.New(c, path, f.format)

		requireAdd(t, k, 42, 42)
		requireAdd(t, k, -300, -258)
		data, _, err := c.Get(t.Context(), path)
		assert.NoError(t, err, "%v: Get", f.format)
		assert.Equal(t, f.bytes, string(data), "%v: stored bytes", f.format)

		now, swapped, err := k.Swap(t.Context(), 7, 8)
		assert.NoError(t, err, "%v: Swap with the wrong old value", f.format)
		assert.False(t, swapped, "%v: Swap with the wrong old value", f.format)
		assert.Equal(t, int64(-258), now, "%v: Swap with the wrong old value", f.format)

		now, swapped, err = k.Swap(t.Context(), -258, f.maxValue)
		assert.NoError(t, err, "%v: Swap with the right old value", f.format)
		assert.True(t, swapped, "%v: Swap with the right old value", f.format)
		assert.Equal(t, f.maxValue, now, "%v: Swap with the right old value", f.format)

		now, err = k.Add(t.Context(), 1)
		assert.ErrorIs(t, err, counter.ErrRange, "%v: Add beyond the maximum (result %v)", f.format, now)
		now, err = k.Get(t.Context())
		assert.NoError(t, err, "%v: Get after the rejected Add", f.format)
		assert.Equal(t, f.maxValue, now, "%v: Get after the rejected Add", f.format)
	}
}

func TestDecodeIgnoresFinalNewlineOnlyInDecimalValue(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		format counter.Format
		data   string
		want   int64
	}{
		{counter.Text, "100\n", 100},
		{counter.Text, "-7\r\n", -7},
		{counter.Int32, "\x00\x00\x00\n", 10},
		{counter.Int32, "\x00\x00\r\n", 0x0d0a},
		{counter.Int32, "100\n", 0x3130300a},
		{counter.Int64, "\x00\x00\x00\x00\x00\x00\x01\n", 0x010a},
	} {
		got, err := test.format.Decode([]byte(test.data))
		require.NoError(t, err, "%v: Decode(%q)", test.format, test.data)
		assert.Equal(t, test.want, got, "%v: Decode(%q)", test.format, test.data)
	}

	for _, data := range []string{"\n", "1\n\n", "1\r", "1 \n", "\n1", "1\n2\n", "007\n", "\x00\x00\x00\n"} {
		_, err := counter.Text.Decode([]byte(data))
		assert.ErrorIs(t, err, counter.ErrFormat, "Decode(%q)", data)
	}
}

func TestBinaryCounterRejectsZnodeThatHoldsDecimalText(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	for _, text := range []string{"1234", "-999", "12345678", "-1234567"} {
		_, err := c.Create(t.Context(), "/n", []byte(text), ops.CreateOptions{})
		require.NoError(t, err, "Create")
		format := counter.Int32
		if len(text) == 8 {
			format = counter.Int64
		}
		k := counter.New(c, "/n", format)

		v, err := k.Get(t.Context())
		assert.ErrorIs(t, err, counter.ErrFormat, "Get of %q (result %v)", text, v)
		v, err = k.Add(t.Context(), 1)
		assert.ErrorIs(t, err, counter.ErrFormat, "Add to %q (result %v)", text, v)

		data, _, err := c.Get(t.Context(), "/n")
		assert.NoError(t, err, "Get")
		assert.Equal(t, text, string(data), "data after the rejected Add")

		require.NoError(t, c.Delete(t.Context(), "/n", ops.Any))
	}
}

func TestCounterLosesNoUpdateWhenZnodeVersionWrapsAround(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	s := clustertest.Start(t, 3)

	t.Run("version passes -1", func(t *testing.T) {
		const adders, each = 4, 10
		addr := startVersionOffsetProxy(t, testzk.First(s), -adders*each/2)
		var wg sync.WaitGroup
		for range adders {
			k := counter.New(testzk.Dial(t, addr), "/past", counter.Text)
			wg.Go(func() {
				for range each {
					_, err := k.Add(t.Context(), 1)
					assert.NoError(t, err, "Add")
				}
			})
		}
		wg.Wait()

		v, err := counter.New(testzk.Dial(t, s), "/past", counter.Text).Get(t.Context())
		assert.NoError(t, err, "Get")
		assert.Equal(t, int64(adders*each), v, "final counter value")
	})

	t.Run("version is -1", func(t *testing.T) { // a write by another client library can leave the znode at version -1
		k := counter.New(testzk.Dial(t, startVersionOffsetProxy(t, testzk.First(s), -1)), "/at", counter.Text)
		v, err := k.Add(t.Context(), 1)
		require.ErrorIs(t, err, counter.ErrRange, "Add at version -1 (result %v)", v)
		require.NoError(t, k.Set(t.Context(), 5))
		requireAdd(t, k, 1, 6)
	})

	t.Run("Next uses the full unsigned range", func(t *testing.T) {
		c := testzk.Dial(t, startVersionOffsetProxy(t, testzk.First(s), math.MaxInt32-2))
		for want := uint32(math.MaxInt32 - 1); want < math.MaxInt32+4; want++ {
			n, err := counter.Next(t.Context(), c, "/next")
			require.NoError(t, err, "Next")
			require.Equal(t, want, n, "Next")
		}

		c = testzk.Dial(t, startVersionOffsetProxy(t, testzk.First(s), -2))
		n, err := counter.Next(t.Context(), c, "/last")
		assert.NoError(t, err, "Next")
		assert.Equal(t, uint32(math.MaxUint32), n, "Next")
		n, err = counter.Next(t.Context(), c, "/last")
		assert.ErrorIs(t, err, counter.ErrRange, "Next after the last number (result %v)", n)
	})
}

// Each client must get increasing numbers from counter.Next. The function must fail on a znode that stores a value,
// such as a counter written by Add.
func TestConcurrentCallsToNextReturnUniqueNumbers(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 3)
	var mu sync.Mutex
	got := make(map[uint32]bool)
	var wg sync.WaitGroup
	for range 5 {
		c := testzk.Dial(t, s)
		wg.Go(func() {
			last := uint32(0)
			for range 20 {
				n, err := counter.Next(t.Context(), c, "/a/next")
				mu.Lock()
				assert.NoError(t, err, "Next")
				assert.False(t, got[n], "Next returned %v twice", n)
				assert.Greater(t, n, last, "Next must increase")
				got[n], last = true, n
				mu.Unlock()
			}
		})
	}
	wg.Wait()

	c := testzk.Dial(t, s)
	requireAdd(t, counter.New(c, "/value", counter.Text), 3, 3)
	n, err := counter.Next(t.Context(), c, "/value")
	assert.ErrorIs(t, err, counter.ErrFormat, "Next on a znode with data (result %v)", n)
}

// The counter's final value must include every Add call that succeeded. It may also include calls that returned
// ErrOutcomeUnknown.
func TestConnectionLossNeverDuplicatesAnAddition(t *testing.T) {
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
		c := testzk.Dial(t, links[0].Addr+","+links[1].Addr+","+links[2].Addr)
		k := counter.New(c, "/n", counter.Text)
		wg.Go(func() {
			for range each {
				switch _, err := k.Add(t.Context(), 1); {
				case err == nil:
					confirmed.Add(1)
				case errors.Is(err, ops.ErrOutcomeUnknown):
					unknown.Add(1)
				default:
					t.Errorf("Add returned %v, want nil or ErrOutcomeUnknown", err)
				}
			}
		})
	}

	const breaks = 15 // number of disconnections, spread evenly over the additions
	for i := range breaks {
		testwait.Until(t, "some additions are applied", func() bool { return t.Failed() || confirmed.Load()+unknown.Load() >= int64(i+1)*adders*each/(breaks+1) })
		links[i%len(links)].Sever()
	}
	wg.Wait()

	c := testzk.Dial(t, s)
	require.NoError(t, c.Sync(t.Context(), "/n"))
	sum, err := counter.New(c, "/n", counter.Text).Get(t.Context())
	t.Logf("%d confirmed, %d unknown, sum %d, %d lost connections", confirmed.Load(), unknown.Load(), sum, breaks)
	assert.NoError(t, err, "Get")
	assert.GreaterOrEqual(t, sum, confirmed.Load(), "the sum must include all confirmed additions")
	assert.LessOrEqual(t, sum, confirmed.Load()+unknown.Load(), "the sum must not exceed the confirmed and unknown additions")
}

func TestSetNeedsNoReadOrCreatePermission(t *testing.T) {
	t.Parallel()

	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	for _, perms := range []string{"wa", "rwa"} {
		path := "/" + perms
		acl, parseErr := ops.ParseACL("world:anyone:" + perms)
		_, createErr := c.Create(ctx, path+"/lock-0000000000", nil, ops.CreateOptions{Parents: true})
		_, aclErr := c.SetACL(ctx, path, []ops.ACL{acl}, ops.Any)

		assert.NoError(t, errors.Join(parseErr, createErr, aclErr, counter.New(c, path, counter.Text).Set(ctx, 2)), "Set with the permissions %v", perms)

		acl.Perms = wire.PermAll // restore all permissions, so that the znode can be deleted before another test reuses the server
		_, err := c.SetACL(ctx, path, []ops.ACL{acl}, ops.Any)
		assert.NoError(t, err, "SetACL")
	}
}

// An emptied znode may be the container of a released lock, which the servers would delete with the counter's value.
func TestAddKeepsOnlyAnEmptiedZnodeWithAPlaceholder(t *testing.T) {
	t.Parallel()
	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	for _, path := range []string{"/emptied/x", "/parent/x", "/unused"} {
		_, err := c.Create(ctx, path, nil, ops.CreateOptions{Parents: true})
		require.NoError(t, err, "Create(%s)", path)
	}
	require.NoError(t, c.Delete(ctx, "/emptied/x", ops.Any))

	for path, want := range map[string][]string{"/emptied": {recipelayout.Placeholder}, "/parent": {"x"}, "/unused": nil} {
		requireAdd(t, counter.New(c, path, counter.Text), 1, 1)
		assert.ElementsMatch(t, want, clustertest.Children(t, c, path), "children of %s", path)
	}
}

func TestAddIsNotRepeatedAfterLostReply(t *testing.T) {
	t.Parallel()

	proxy := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	k := counter.New(testzk.Dial(t, proxy.Addr), "/n", counter.Text)
	requireAdd(t, k, 10, 10)

	proxy.CutReply(wire.OpSetData)
	_, err := k.Add(t.Context(), 1)
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "Add whose reply was lost")
	assert.Equal(t, int64(11), must.Get(k.Get(t.Context()))(t), "counter value")
}

func TestAddDoesNotOverwriteConcurrentUpdate(t *testing.T) {
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	other := counter.New(testzk.Dial(t, server), "/n", counter.Text)
	requireAdd(t, other, 10, 10)
	proxy := wiretest.NewProxy(t, server)
	slow := counter.New(testzk.Dial(t, proxy.Addr), "/n", counter.Text)

	caught, free := proxy.Catch(wire.OpSetData)
	defer free()
	done := make(chan error, 1)
	go func() {
		_, err := slow.Add(t.Context(), 1)
		done <- err
	}()
	<-caught // the slow client has read 10 and is about to write 11

	requireAdd(t, other, 100, 110)
	free()

	require.NoError(t, <-done, "Add of the slow client")
	assert.Equal(t, int64(111), must.Get(slow.Get(t.Context()))(t), "counter value")
}

func TestSwapFailsIfValueChangesAfterItWasRead(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	other := counter.New(c, "/n", counter.Text)
	requireAdd(t, other, 10, 10)

	change := sync.OnceFunc(func() { assert.NoError(t, other.Set(t.Context(), 20), "Set") })
	p := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) (fate faultproxy.Fate) {
		if r.Op == wire.OpGetData && r.Path == "/n" {
			fate.Rewrite = func(reply []byte) []byte { change(); return reply }
		}
		return fate
	}})

	now, _, err := counter.New(testzk.Dial(t, p.Addr), "/n", counter.Text).Swap(t.Context(), 10, 11)
	require.NoError(t, err, "Swap")
	assert.Equal(t, int64(20), now, "value after Swap(10, 11)")
}
