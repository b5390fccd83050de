package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops/wire"
)

// Znodes that show the kind of server.
const (
	ensembleConfig = "/zookeeper/config" // lists the servers, since ZooKeeper 3.5
	keeperRoot     = "/keeper"           // the rest is ClickHouse Keeper's
	keeperConfig   = keeperRoot + "/config"
	keeperVersion  = keeperRoot + "/api_version"
	keeperFlags    = keeperRoot + "/feature_flags"

	keeperMultiRead = 0x40 // in the first byte of keeperFlags
)

// addedIn has the operations that ZooKeeper 3.4 lacks, each with the x of the release 3.x that added it.
var addedIn = map[wire.Op]int{
	wire.OpCreate2: 5, wire.OpCreateContainer: 5, wire.OpCreateTTL: 5, wire.OpReconfig: 5,
	wire.OpMultiRead: 6, wire.OpAddWatch: 6, wire.OpGetAllChildrenNumber: 6, wire.OpGetEphemerals: 6,
	wire.OpWhoAmI: 7,
}

// serverKind is a family of servers.
type serverKind int

const (
	kindUnknown serverKind = iota
	kindZooKeeper34
	kindZooKeeper // 3.5 or later
	kindKeeper
)

// abilities is what a session has learnt about its servers.
//
// Trying an operation is not always safe: ZooKeeper 3.4.5 never answers an unknown one, and Keeper closes the
// connection, which ends the session. So these two are recognised first. Later ZooKeepers refuse the operation.
type abilities struct {
	probing chan struct{} // holds a token while the kind is read

	mu   sync.Mutex
	kind serverKind
	ops  map[wire.Op]*ability // for each operation in addedIn
}

// ability is what is known about one operation.
type ability struct {
	unsupportedErr  error // why it is not sent
	answered        bool
	lostConnections int // connections that were lost at it
	lastCut         *zkTransport
}

// cutsOfUnknownOp is the number of lost connections after which an operation without any answer counts as
// unknown to the server.
const cutsOfUnknownOp = 3

func newAbilities() *abilities {
	a := &abilities{probing: make(chan struct{}, 1), ops: make(map[wire.Op]*ability)}
	for op := range addedIn {
		a.ops[op] = &ability{}
	}
	return a
}

// lastReplaced is the last session of this process that its servers could not resume.
var lastReplaced atomic.Pointer[Conn]

// inherit continues with what lastReplaced has learnt about the same servers. There an unknown operation costs the
// session, so no session alone reaches cutsOfUnknownOp.
func (a *abilities) inherit(servers []string) {
	last := lastReplaced.Load()
	if last == nil || !slices.Equal(last.cfg.Servers, servers) {
		return
	}
	for op := range addedIn {
		last.can.mu.Lock()
		known := *last.can.ops[op]
		last.can.mu.Unlock()
		known.lastCut = nil
		a.mu.Lock()
		*a.ops[op] = known
		a.mu.Unlock()
	}
}

// newestOp returns the operation of a request that the fewest servers know.
func (r *request) newestOp() wire.Op {
	newest := r.op
	if multi, ok := r.body.(*wire.MultiRequest); ok {
		for i := range multi.Ops {
			if op := multi.Ops[i].Op; addedIn[op] > addedIn[newest] {
				newest = op
			}
		}
	}
	return newest
}

// require fails with [ErrUnsupported] if the servers are known to lack op.
func (c *Conn) require(ctx context.Context, op wire.Op) error {
	if addedIn[op] == 0 {
		return nil
	}
	if _, err := c.serverKind(ctx); err != nil {
		return err
	}
	c.can.mu.Lock()
	defer c.can.mu.Unlock()
	return c.can.ops[op].unsupportedErr
}

// serverKind returns the kind of the servers. The first call costs a round trip.
func (c *Conn) serverKind(ctx context.Context) (serverKind, error) {
	if kind := c.can.knownKind(); kind != kindUnknown {
		return kind, nil
	}
	select {
	case c.can.probing <- struct{}{}:
		defer func() { <-c.can.probing }()
	case <-ctx.Done():
		return kindUnknown, ctx.Err()
	}
	if kind := c.can.knownKind(); kind != kindUnknown {
		return kind, nil
	}
	c.can.inherit(c.cfg.Servers)
	err := c.repeat(ctx, func(s *zkTransport) error { return c.can.probe(ctx, s) })
	return c.can.knownKind(), err
}

func (a *abilities) knownKind() serverKind {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.kind
}

// probe recognises the server by its own znodes. Four-letter words would need another connection.
func (a *abilities) probe(ctx context.Context, s *zkTransport) error {
	read := func(op wire.Op, path string) request {
		return request{op: op, path: path, body: &wire.PathWatchRequest{Path: path}}
	}
	calls := s.send(ctx, read(wire.OpExists, keeperVersion), read(wire.OpExists, ensembleConfig))
	_, noKeeper := calls[0].receive(ctx)
	_, noConfig := calls[1].receive(ctx)
	if err := cmp.Or(unlessAboutZnode(noKeeper), unlessAboutZnode(noConfig)); err != nil {
		return err
	}
	var flags wire.GetDataResponse
	if noKeeper == nil {
		body, err := s.roundTrip(ctx, read(wire.OpGetData, keeperFlags))
		if err == nil {
			err = decode(body, &flags)
		}
		if err := unlessAboutZnode(err); err != nil {
			return err
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case noKeeper == nil:
		a.kind = kindKeeper
		a.limitToKeeper(flags.Data)
	case errors.Is(noConfig, ErrNoNode):
		a.kind = kindZooKeeper34
		a.limitToBefore(5)
	default:
		a.kind = kindZooKeeper
	}
	return nil
}

func unlessAboutZnode(err error) error {
	if aboutZnode(err) {
		return nil
	}
	return err
}

// limitToKeeper keeps the operations of ZooKeeper 3.4, and multiRead if the flags announce it. Reconfig has no
// fallback, so it is tried.
func (a *abilities) limitToKeeper(flags []byte) {
	multiRead := len(flags) > 0 && flags[0]&keeperMultiRead != 0
	for op, known := range a.ops {
		if op != wire.OpReconfig && (op != wire.OpMultiRead || !multiRead) {
			known.unsupportedErr = errtext.New(ErrUnsupported, "%v is not supported on ClickHouse Keeper", op)
		}
	}
}

// limitToBefore removes the operations of the release 3.minor, and of later ones.
func (a *abilities) limitToBefore(minor int) {
	for op, known := range a.ops {
		if addedIn[op] >= minor && !known.answered {
			known.unsupportedErr = fmt.Errorf("%w: %v needs ZooKeeper 3.%d or later", ErrUnsupported, op, addedIn[op])
		}
	}
}

// recordAbility records what the outcome of a call shows about the server.
func (k *call) recordAbility(out outcome) {
	op := k.newestOp()
	if addedIn[op] == 0 {
		return
	}
	// Servers that know the operations of 3.5 give the same code if their configuration turns one off.
	refused := out.code == wire.CodeUnimplemented && addedIn[op] > 5
	if refused {
		k.s.refusedOp.Store(true)
		defer k.s.closeWithError() // the server closes the connection next, so a write on it would have no known outcome
	}
	a := k.s.c.can
	a.mu.Lock()
	defer a.mu.Unlock()
	switch known := a.ops[op]; {
	case refused:
		known.answered = false // during an upgrade, another server may have known it
		a.limitToBefore(addedIn[op])
	case out.err == nil:
		known.answered = true
	case errors.Is(out.err, errCut) && !known.answered && known.lastCut != k.s:
		known.lastCut = k.s
		known.lostConnections++
		if known.lostConnections == cutsOfUnknownOp {
			known.unsupportedErr = fmt.Errorf("%w: it closes the connection at %v", ErrUnsupported, op)
		}
	}
}

// EnsembleConfig returns the list of the ensemble's servers as they store it, whatever the chroot. It is empty
// on a standalone server. ZooKeeper 3.4 stores none: [ErrUnsupported].
func (c *Conn) EnsembleConfig(ctx context.Context) ([]byte, Stat, error) {
	path := ensembleConfig
	switch kind, err := c.serverKind(ctx); {
	case err != nil:
		return nil, Stat{}, wrapError("config", "", err)
	case kind == kindZooKeeper34:
		return nil, Stat{}, wrapError("config", "", errtext.New(ErrUnsupported, "the list of members needs ZooKeeper 3.5 or later"))
	case kind == kindKeeper:
		path = keeperConfig
	}
	var r wire.GetDataResponse
	err := c.ask(ctx, "get", wire.OpGetData, path, &wire.PathWatchRequest{Path: path}, &r)
	return r.Data, statOf(&r.Stat), err
}
