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
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// Znodes that identify the server implementation.
const (
	ensembleConfigPath = "/zookeeper/config" // lists the servers, since ZooKeeper 3.5
	keeperRoot         = "/keeper"           // this and the following exist only on ClickHouse Keeper
	keeperConfigPath   = keeperRoot + "/config"
	keeperVersionPath  = keeperRoot + "/api_version"
	keeperFlagsPath    = keeperRoot + "/feature_flags"
)

// keeperFlagsFor lists the feature flags, by position, that ClickHouse Keeper must have for an operation. Flag 7
// advertises addWatch, but every event of a recursive watch named the watched path until 26.10, which added flag 15.
var keeperFlagsFor = map[wire.Op][]int{wire.OpMultiRead: {1}, wire.OpAddWatch: {7, 15}}

// addedInMinorVersion maps each operation that ZooKeeper 3.4 lacks to the minor version of the 3.x release that added it.
var addedInMinorVersion = map[wire.Op]int{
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
	kindClickHouseKeeper
)

// serverFeatures records which operations the session's servers support.
//
// Simply trying an operation is not always safe. ZooKeeper 3.4.5 never replies to an unknown operation, and
// ClickHouse Keeper closes the connection, which loses the session. These two are therefore detected in
// advance. Later ZooKeeper releases reply with an error.
type serverFeatures struct {
	probing chan struct{} // semaphore held while the server kind is being detected

	mu   sync.Mutex
	kind serverKind
	ops  map[wire.Op]*opSupport // for each operation in addedInMinorVersion
}

// opSupport tracks whether the servers support one operation.
type opSupport struct {
	unsupportedErr  error // if set, returned instead of sending the operation
	everAnswered    bool
	lostConnections int // connections lost while the operation was in flight
	lastLostConn    *zkTransport
}

// unsupportedAfterDisconnects is the number of connection losses after which an operation that has never been
// answered is considered unsupported.
const unsupportedAfterDisconnects = 3

func newServerFeatures() *serverFeatures {
	a := &serverFeatures{probing: make(chan struct{}, 1), ops: make(map[wire.Op]*opSupport)}
	for op := range addedInMinorVersion {
		a.ops[op] = &opSupport{}
	}
	return a
}

// lastUnresumedSession is the most recent Conn in this process whose session ended because the servers cannot
// resume sessions.
var lastUnresumedSession atomic.Pointer[Conn]

// inheritFromLastSession copies the feature state from lastUnresumedSession if that session used the same
// servers. On servers that cannot resume sessions, every connection loss also loses the session, so no single
// session would reach unsupportedAfterDisconnects.
func (f *serverFeatures) inheritFromLastSession(servers []string) {
	last := lastUnresumedSession.Load()
	if last == nil || !slices.Equal(last.cfg.Servers, servers) {
		return
	}

	for op := range addedInMinorVersion {
		last.features.mu.Lock()
		known := *last.features.ops[op]
		last.features.mu.Unlock()
		known.lastLostConn = nil
		f.mu.Lock()
		*f.ops[op] = known
		f.mu.Unlock()
	}
}

// newestOp returns the operation in a request that needs the newest server version.
func (r *request) newestOp() wire.Op {
	newest := r.op
	if multi, ok := r.body.(*wire.MultiRequest); ok {
		for i := range multi.Ops {
			if op := multi.Ops[i].Op; addedInMinorVersion[op] > addedInMinorVersion[newest] {
				newest = op
			}
		}
	}
	return newest
}

// checkOpSupported fails with [ErrUnsupported] if the servers are known to lack op.
func (c *Conn) checkOpSupported(ctx context.Context, op wire.Op) error {
	if addedInMinorVersion[op] == 0 {
		return nil
	}
	if _, err := c.serverKind(ctx); err != nil {
		return err
	}
	c.features.mu.Lock()
	defer c.features.mu.Unlock()
	return c.features.ops[op].unsupportedErr
}

// serverKind returns the kind of the servers. The first call costs a round trip.
func (c *Conn) serverKind(ctx context.Context) (serverKind, error) {
	if kind := c.features.knownKind(); kind != kindUnknown {
		return kind, nil
	}

	select {
	case c.features.probing <- struct{}{}:
		defer func() { <-c.features.probing }()
	case <-ctx.Done():
		return kindUnknown, ctx.Err()
	}
	if kind := c.features.knownKind(); kind != kindUnknown {
		return kind, nil
	}

	c.features.inheritFromLastSession(c.cfg.Servers)
	err := c.withRetry(ctx, func(s *zkTransport) error { return c.features.finishProbe(ctx, s, sendProbe(ctx, s)) })
	return c.features.knownKind(), err
}

// detectMeanwhile starts to detect the kind of the servers, so that the detection shares a round trip with the
// caller's next read. The caller must call wait after that read. There is only one attempt, because an operation
// that needs the result repeats the detection.
func (c *Conn) detectMeanwhile(ctx context.Context) (wait func()) {
	var probe sync.WaitGroup
	if c.features.knownKind() != kindUnknown || session.ClosesAfterRead(ctx) {
		return probe.Wait
	}

	c.mu.Lock()
	s := c.usableTransport()
	c.mu.Unlock()
	if s == nil {
		return probe.Wait
	}

	select {
	case c.features.probing <- struct{}{}:
	default: // another goroutine is detecting it
		return probe.Wait
	}
	if c.features.knownKind() != kindUnknown {
		<-c.features.probing
		return probe.Wait
	}

	// Sending here keeps the order of the requests the same in every run. The replies need a goroutine, because the
	// caller's read may itself wait for the result.
	c.features.inheritFromLastSession(c.cfg.Servers)
	calls := sendProbe(ctx, s)
	probe.Go(func() {
		defer func() { <-c.features.probing }()
		_ = c.features.finishProbe(ctx, s, calls)
	})
	return probe.Wait
}

// DetectServers determines the server implementation and caches the result. Calling it is optional, but
// running it concurrently with another request saves a round trip later. A caller may ignore the error, because
// any operation that needs the result repeats the detection.
func (c *Conn) DetectServers(ctx context.Context) error {
	_, err := c.serverKind(ctx)
	return err
}

// IsClickHouseKeeper reports whether the servers are known to be ClickHouse Keeper. It sends no request, so
// it returns false until [Conn.DetectServers] or another operation has detected the kind of server.
func (c *Conn) IsClickHouseKeeper() bool { return c.features.knownKind() == kindClickHouseKeeper }

func (f *serverFeatures) knownKind() serverKind {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.kind
}

// sendProbe asks for the built-in znodes that reveal the server kind. A four-letter word would need another
// connection.
func sendProbe(ctx context.Context, s *zkTransport) []call {
	return s.send(ctx, builtInRead(wire.OpExists, keeperVersionPath), builtInRead(wire.OpExists, ensembleConfigPath))
}

// builtInRead returns a request that reads one of the servers' own znodes, regardless of the chroot.
func builtInRead(op wire.Op, path string) request {
	return request{op: op, path: path, body: &wire.PathWatchRequest{Path: path}}
}

// finishProbe receives the replies to the calls of sendProbe, and records the server kind.
func (f *serverFeatures) finishProbe(ctx context.Context, s *zkTransport, calls []call) error {
	_, keeperErr := calls[0].receive(ctx)
	_, configErr := calls[1].receive(ctx)
	if err := cmp.Or(ignoreZnodeError(keeperErr), ignoreZnodeError(configErr)); err != nil {
		return err
	}

	var flags wire.GetDataResponse
	if keeperErr == nil {
		body, err := s.roundTrip(ctx, builtInRead(wire.OpGetData, keeperFlagsPath))
		if err == nil {
			err = decode(body, &flags)
		}
		if err := ignoreZnodeError(err); err != nil {
			return err
		}
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case keeperErr == nil:
		f.kind = kindClickHouseKeeper
		f.limitToKeeper(flags.Data)
	case errors.Is(configErr, ErrNoNode):
		f.kind = kindZooKeeper34
		f.disableOpsSince(5)
	default:
		f.kind = kindZooKeeper
	}
	return nil
}

func ignoreZnodeError(err error) error {
	if isZnodeError(err) {
		return nil
	}
	return err
}

// limitToKeeper restricts the session to the operations of ZooKeeper 3.4, plus those that ClickHouse
// Keeper's feature flags allow. Reconfig stays enabled because it has no fallback.
func (f *serverFeatures) limitToKeeper(flags []byte) {
	isOff := func(flag int) bool { return flag/8 >= len(flags) || flags[flag/8]&(0x80>>(flag%8)) == 0 }
	for op, known := range f.ops {
		needed, hasFlags := keeperFlagsFor[op]
		isAllowed := hasFlags && !slices.ContainsFunc(needed, isOff)
		if op != wire.OpReconfig && !isAllowed {
			known.unsupportedErr = errtext.New(ErrUnsupported, "%v is not supported on ClickHouse Keeper", op)
		}
	}
}

// disableOpsSince marks the operations added in release 3.minor or later as unsupported, unless they have been
// answered before.
func (f *serverFeatures) disableOpsSince(minor int) {
	for op, known := range f.ops {
		if addedInMinorVersion[op] >= minor && !known.everAnswered {
			known.unsupportedErr = fmt.Errorf("%w: %v needs ZooKeeper 3.%d or later", ErrUnsupported, op, addedInMinorVersion[op])
		}
	}
}

// recordOpSupport updates the known server features from the outcome of a call.
func (c *call) recordOpSupport(out callOutcome) {
	op := c.newestOp()
	if addedInMinorVersion[op] == 0 {
		return
	}

	// For an operation added in 3.5, CodeUnimplemented does not reveal the server version: newer servers also
	// return it if the feature is disabled.
	refused := out.code == wire.CodeUnimplemented && addedInMinorVersion[op] > 5
	if refused {
		c.transport.hitUnsupportedOp.Store(true)
		// The server is about to close the connection, which would leave a later write's outcome unknown.
		defer c.transport.disconnect()
	}

	a := c.transport.c.features
	a.mu.Lock()
	defer a.mu.Unlock()
	switch known := a.ops[op]; {
	case refused:
		known.everAnswered = false // during a rolling upgrade, a newer server may have answered it
		a.disableOpsSince(addedInMinorVersion[op])
	case out.err == nil:
		known.everAnswered = true
	case errors.Is(out.err, errDisconnected) && !known.everAnswered && known.lastLostConn != c.transport:
		known.lastLostConn = c.transport
		known.lostConnections++
		if known.lostConnections == unsupportedAfterDisconnects {
			known.unsupportedErr = fmt.Errorf("%w: the server closes the connection when it receives %v", ErrUnsupported, op)
		}
	}
}

// EnsembleConfig returns the raw ensemble configuration, regardless of the chroot. It is empty on a
// standalone server. On ZooKeeper 3.4, EnsembleConfig fails with [ErrUnsupported].
func (c *Conn) EnsembleConfig(ctx context.Context) ([]byte, Stat, error) {
	path := ensembleConfigPath
	switch kind, err := c.serverKind(ctx); {
	case err != nil:
		return nil, Stat{}, wrapError("config", "", err)
	case kind == kindZooKeeper34:
		return nil, Stat{}, wrapError("config", "", errtext.New(ErrUnsupported, "the list of members needs ZooKeeper 3.5 or later"))
	case kind == kindClickHouseKeeper:
		path = keeperConfigPath
	}

	var r wire.GetDataResponse
	err := c.doAndDecode(ctx, "get", wire.OpGetData, path, &wire.PathWatchRequest{Path: path}, &r)
	return r.Data, statOf(&r.Stat), err
}
