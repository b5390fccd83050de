package backup_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
)

// TestStableExportIsAStateOfARecipesHistory exports a real queue, pool or lock while its clients work. A file that is
// called stable must equal the subtree after one of their writes. BACKUP_RECIPE_SEEDS sets the number of seeds for each.
func TestStableExportIsAStateOfARecipesHistory(t *testing.T) {
	server := testzk.First(clustertest.Start(t, 1))
	for name, start := range map[string]func(*recipeClients){"queue": startQueue, "pool": startPool, "lock": startLock} {
		t.Run(name, func(t *testing.T) {
			ran, stable := 0, 0
			for seed := range testzk.EnvInt(t, "BACKUP_RECIPE_SEEDS", 6) {
				t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
					ran++
					if checkRecipeSeed(t, seed, server, fmt.Sprint("/", name, seed), start) {
						stable++
					}
				})
			}

			t.Logf("%d of %d exports were stable", stable, ran)
			assert.GreaterOrEqual(t, stable, ran/2, "stable exports among %d", ran)
		})
	}
}

func checkRecipeSeed(t *testing.T, seed int, server, root string, start func(*recipeClients)) bool {
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	e := newSteppedExport(t, server)
	e.opts.Ephemerals = random.IntN(2) == 0
	if seed%3 == 2 {
		e.imitateRandomServer(t, random)
	}

	r := newRecipeClients(t, server, root, e.opts.Ephemerals)
	defer r.stop()
	start(r)
	for range 15 + random.IntN(20) {
		r.write()
	}
	return e.checkHistory(t, random, root, r.reader.Seen(), r, func() {})
}

func startQueue(r *recipeClients) {
	open := func() *queue.Queue { return must.Get(queue.Open(r.connect(), queue.Place{Path: r.path}))(r.t) }

	producer := open()
	r.repeat(func(ctx context.Context) error {
		_, err := producer.Push(ctx, [][]byte{[]byte("item")}, queue.PushOptions{})
		return err
	})

	for range 2 {
		consumer := open().NewConsumer()
		r.t.Cleanup(consumer.Close)
		r.repeat(func(ctx context.Context) error {
			item, err := consumer.Next(ctx, false)
			if err != nil {
				return err
			}
			return item.Done(ctx)
		})
	}
}

func startPool(r *recipeClients) {
	submitter := r.connect()
	r.repeat(func(ctx context.Context) error {
		_, err := pool.Submit(ctx, submitter, r.path, []pool.Task{{Payload: []byte("task")}})
		return err
	})

	opts := pool.WorkerOptions{Slots: 2, Do: func(context.Context, pool.Job) pool.Ending { return pool.Ending{} }}
	for range 2 {
		worker := r.connect()
		r.repeat(func(ctx context.Context) error { return pool.Work(ctx, worker, r.path, opts) })
	}
}

func startLock(r *recipeClients) {
	// The servers would delete an empty container on their own, and the history would lack that write.
	create(r.t, r.reader, r.path, "")

	for range 3 {
		c := r.connect()
		r.repeat(func(ctx context.Context) error {
			held, err := recipes.Acquire(ctx, c, r.path, recipes.LockOptions{})
			if err != nil {
				return err
			}
			return held.Release(ctx)
		})
	}
}

// recipeClients is a workload of real clients. A relay holds back their writes, and lets one through at a time. In
// between, the subtree is idle, so a single pass reads an exact state.
type recipeClients struct {
	t      *testing.T
	reader *ops.Conn // bypasses the relay
	root   string
	path   string // of the recipe
	opts   backup.ExportOptions

	listener net.Listener
	waiting  chan func() // the held writes; calling one performs it
	opened   chan struct{}
	history  map[string]bool // keys are results of describeNodes

	ctx     context.Context
	cancel  context.CancelFunc
	clients sync.WaitGroup
}

func newRecipeClients(t *testing.T, server, root string, ephemerals bool) *recipeClients {
	r := &recipeClients{
		t:        t,
		reader:   dial(t, server),
		root:     root,
		path:     root + "/recipe",
		opts:     backup.ExportOptions{SinglePass: true, Ephemerals: ephemerals},
		listener: wiretest.Listen(t),
		waiting:  make(chan func()),
		opened:   make(chan struct{}),
		history:  make(map[string]bool),
	}
	r.ctx, r.cancel = context.WithCancel(t.Context())

	create(t, r.reader, root, "")
	t.Cleanup(func() { removeSubtree(t, r.reader, root) })

	go relayTo(r.listener, server, r.relay)
	return r
}

func (r *recipeClients) connect() *ops.Conn { return dial(r.t, r.listener.Addr().String()) }

// repeat starts a client that calls step until the workload stops.
func (r *recipeClients) repeat(step func(context.Context) error) {
	r.clients.Go(func() {
		for r.ctx.Err() == nil {
			if err := step(r.ctx); r.ctx.Err() == nil {
				assert.NoError(r.t, err, "step of a client")
			}
		}
	})
}

// stop ends the clients, and lets all further writes through.
func (r *recipeClients) stop() {
	r.cancel()
	close(r.opened)
	r.clients.Wait()
	r.listener.Close()
}

// write performs the write that has waited longest, and records the new state.
func (r *recipeClients) write() {
	(<-r.waiting)()
	r.history[describeNodes(nodes(r.t, export(r.t, r.reader, r.root, r.opts)))] = true
}

func (r *recipeClients) states() map[string]bool { return r.history }

// relay forwards one connection.
func (r *recipeClients) relay(client, server net.Conn) {
	var replied sync.Map // by xid, a channel to close when the reply arrives
	go func() {
		defer client.Close()
		forEachFrame(server, func(xid int32, _ wire.Op, frame []byte) {
			if done, ok := replied.LoadAndDelete(xid); ok {
				close(done.(chan struct{}))
			}
			client.Write(frame)
		})
	}()

	forEachFrame(client, func(xid int32, op wire.Op, frame []byte) {
		if !op.IsWrite() || op == wire.OpSync {
			server.Write(frame)
			return
		}

		done := make(chan struct{})
		perform := func() {
			replied.Store(xid, done)
			server.Write(frame)
			<-done
		}
		select {
		case r.waiting <- perform:
			<-done
		case <-r.opened:
			server.Write(frame)
		}
	})
}

// forEachFrame calls f with each frame of a connection, including its length. op is valid only for a request. The
// handshake counts as a ping.
func forEachFrame(conn io.Reader, f func(xid int32, op wire.Op, frame []byte)) {
	for connected := false; ; connected = true {
		body, err := wire.ReadFrame(conn, wire.DefaultMaxFrame, nil)
		if err != nil {
			return
		}

		xid, op := wire.XidPing, wire.OpPing
		if connected {
			xid, op = int32(binary.BigEndian.Uint32(body)), wire.Op(binary.BigEndian.Uint32(body[4:]))
		}
		f(xid, op, wire.AppendBytes(nil, body))
	}
}
