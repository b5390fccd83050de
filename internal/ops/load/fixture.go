package load

import (
	"context"
	crypto "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// fixture holds the temporary znodes and the sessions of a benchmark run.
type fixture struct {
	setupConn  *ops.Conn   // creates and deletes parentPath
	conns      []*ops.Conn // send the requests, and own the ephemeral znodes under parentPath
	parentPath string
	znodes     []string
	values     [][]byte
	createOpts ops.CreateOptions // includes the ACL, so that timed creates need not look it up
}

// newFixture opens the sessions and creates the znodes. The caller must call remove even if it returns an
// error.
func newFixture(ctx context.Context, dial Dial, parent string, plan *Plan) (*fixture, error) {
	f := &fixture{parentPath: ops.Join(parent, "zooctl-bench-"+crypto.Text()[:10])}
	for _, size := range plan.Sizes {
		value := make([]byte, size)
		_, _ = crypto.Read(value) // it never fails
		f.values = append(f.values, value)
	}
	for i := range plan.Znodes {
		f.znodes = append(f.znodes, fmt.Sprintf("%s/n%d", f.parentPath, i))
	}

	var err error
	if f.setupConn, err = dial(ctx); err != nil {
		return f, err
	}
	acl, err := f.setupConn.DefaultACL(ctx, f.parentPath)
	if err != nil {
		return f, err
	}
	f.createOpts = ops.CreateOptions{Ephemeral: true, ACL: acl}

	_, err = f.setupConn.Create(ctx, f.parentPath, nil, ops.CreateOptions{Container: true})
	if errors.Is(err, ops.ErrUnsupported) {
		_, err = f.setupConn.Create(ctx, f.parentPath, nil, ops.CreateOptions{})
	}
	if errors.Is(err, ops.ErrNoNode) { // report the missing parent, because the user does not know the generated name
		return f, &ops.Error{Op: "create", Path: parent, Err: ops.ErrNoNode}
	}
	if err != nil {
		return f, err
	}

	for range plan.Connections {
		conn, err := dial(ctx)
		if err != nil {
			return f, err
		}
		f.conns = append(f.conns, conn)
	}

	return f, f.populate(ctx)
}

// populate creates the znodes, divided among the connections, and then syncs so that every connection sees all of
// them.
func (f *fixture) populate(ctx context.Context) error {
	err := f.forEachConn(func(i int, conn *ops.Conn) error {
		return f.create(ctx, conn, i*len(f.znodes)/len(f.conns), (i+1)*len(f.znodes)/len(f.conns))
	})
	if err != nil {
		return err
	}
	return f.forEachConn(func(_ int, conn *ops.Conn) error { return conn.Sync(ctx, f.parentPath) })
}

// forEachConn calls fn concurrently for every connection and joins the errors.
func (f *fixture) forEachConn(fn func(int, *ops.Conn) error) error {
	errs := make([]error, len(f.conns))
	var wg sync.WaitGroup
	for i, conn := range f.conns {
		wg.Go(func() { errs[i] = fn(i, conn) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (f *fixture) create(ctx context.Context, conn *ops.Conn, from, to int) error {
	var writes []wire.MultiOp
	for i := from; i < to; i++ {
		writes = append(writes, ops.CreateOp(f.znodes[i], f.values[i%len(f.values)], f.createOpts))
	}
	for _, batch := range conn.Batches(writes) {
		if _, err := conn.Multi(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// randomPath returns the path of a randomly chosen test znode.
func (f *fixture) randomPath(r *rand.Rand) string { return f.znodes[r.IntN(len(f.znodes))] }

// randomValue returns a randomly chosen payload. There is one payload for each size in the plan.
func (f *fixture) randomValue(r *rand.Rand) []byte { return f.values[r.IntN(len(f.values))] }

// cleanupTimeout limits fixture.remove. The servers delete any leftovers: ephemeral znodes when their
// sessions expire, and then the container.
const cleanupTimeout = 15 * time.Second

// remove closes the sessions, which deletes their ephemeral znodes, and then deletes the parent znode. It
// runs even if ctx is cancelled.
func (f *fixture) remove(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()

	// If Close fails, the session expires instead.
	_ = f.forEachConn(func(_ int, conn *ops.Conn) error { return conn.Close() })

	if f.setupConn != nil {
		// Retry, because a busy server may finish closing the sessions after Close has returned.
		notEmpty := func(err error) bool { return errors.Is(err, ops.ErrNotEmpty) }
		_ = ops.Retry(ctx, notEmpty, func() error { return f.setupConn.Delete(ctx, f.parentPath, ops.Any) })
		_ = f.setupConn.Close()
	}
}
