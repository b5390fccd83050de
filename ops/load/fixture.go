package load

import (
	"context"
	crypto "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// fixture holds the znodes and sessions of a run.
type fixture struct {
	owner  *ops.Conn   // makes and deletes dir
	conns  []*ops.Conn // own the znodes in it
	dir    string
	znodes []string
	values [][]byte
	znode  ops.CreateOptions // with its ACL, so that no measured create has to read one
}

// newFixture opens the sessions and creates the znodes. The caller removes the fixture also if it fails.
func newFixture(ctx context.Context, dial Dial, parent string, plan *Plan) (*fixture, error) {
	f := &fixture{dir: ops.Join(parent, "zooctl-bench-"+crypto.Text()[:10])}
	for _, size := range plan.Sizes {
		value := make([]byte, size)
		_, _ = crypto.Read(value) // it never fails
		f.values = append(f.values, value)
	}
	for i := range plan.Znodes {
		f.znodes = append(f.znodes, fmt.Sprintf("%s/n%d", f.dir, i))
	}
	var err error
	if f.owner, err = dial(ctx); err != nil {
		return f, err
	}
	acl, err := f.owner.DefaultACL(ctx, f.dir)
	if err != nil {
		return f, err
	}
	f.znode = ops.CreateOptions{Ephemeral: true, ACL: acl}
	_, err = f.owner.Create(ctx, f.dir, nil, ops.CreateOptions{Container: true})
	if errors.Is(err, ops.ErrUnsupported) {
		_, err = f.owner.Create(ctx, f.dir, nil, ops.CreateOptions{})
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
	return f, f.fill(ctx)
}

// fill creates the znodes, each connection its part, and waits until every connection sees all.
func (f *fixture) fill(ctx context.Context) error {
	err := f.each(func(i int, conn *ops.Conn) error {
		return f.create(ctx, conn, i*len(f.znodes)/len(f.conns), (i+1)*len(f.znodes)/len(f.conns))
	})
	if err != nil {
		return err
	}
	return f.each(func(_ int, conn *ops.Conn) error { return conn.Sync(ctx, f.dir) })
}

// each calls do for all connections at the same time.
func (f *fixture) each(do func(int, *ops.Conn) error) error {
	errs := make([]error, len(f.conns))
	var wg sync.WaitGroup
	for i, conn := range f.conns {
		wg.Go(func() { errs[i] = do(i, conn) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (f *fixture) create(ctx context.Context, conn *ops.Conn, from, to int) error {
	var writes []wire.MultiOp
	for i := from; i < to; i++ {
		writes = append(writes, ops.CreateOp(f.znodes[i], f.values[i%len(f.values)], f.znode))
	}
	for _, batch := range conn.Batches(writes) {
		if _, err := conn.Multi(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// randomPath returns one of the znodes.
func (f *fixture) randomPath(r *rand.Rand) string { return f.znodes[r.IntN(len(f.znodes))] }

// value returns one of the values.
func (f *fixture) value(r *rand.Rand) []byte { return f.values[r.IntN(len(f.values))] }

// removeTime limits the removal. The servers delete what is left: the ephemeral znodes when their sessions
// expire, and the container some time after that.
const removeTime = 15 * time.Second

// remove ends the sessions, and their ephemeral znodes with them. It works after the end of ctx, too.
func (f *fixture) remove(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTime)
	defer cancel()
	_ = f.each(func(_ int, conn *ops.Conn) error { return conn.Close() }) // what fails is left to the servers
	if f.owner != nil {
		// A busy server ends the sessions later than Close waits.
		notEmpty := func(err error) bool { return errors.Is(err, ops.ErrNotEmpty) }
		_ = ops.Retry(ctx, notEmpty, func() error { return f.owner.Delete(ctx, f.dir, ops.Any) })
		_ = f.owner.Close()
	}
}
