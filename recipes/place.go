package recipes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Place is a client's position in one or more wait queues. Locks, elections and semaphores are built on it. A
// client calls [Enter], waits for its turn with [Place.First], and then calls [Place.Hold] or [Place.Leave].
//
// A Place watches only its predecessor's znode, so that a release wakes a single client. It is not safe for
// concurrent use.
type Place struct {
	conn         *ops.Recipe
	opts         LockOptions
	guid         string // unique ID embedded in this Place's znode names
	guidHex      string // guid without hyphens
	entries      []*queueEntry
	fence        int64 // the fencing token, which is the czxid of the znodes; 0 until it is known
	clock        serverClock
	mayExist     bool     // a create request has succeeded or got no reply, and the znodes have not been deleted since
	sentWarnings []string // warnings already shown to the user
	root         *recipeRoot
	processExit  *cleanup.Exit // limits how long Leave may take when the process is about to exit; may be nil
}

// recipeRoot describes the top znode of a recipe that contains a wait queue, such as a semaphore. A Place
// creates and reads this znode along with its own znodes, which saves round trips.
type recipeRoot struct {
	path           string
	data           []byte    // initial data, used if the Place has to create the znode
	missingParents []string  // ancestors of the queue znodes that are known to be missing, sorted
	wantChildren   bool      // whether to include the znode's children in snapshot
	snapshot       ops.Found // the znode's state just after joining the queue; Stat is zero if unknown
}

// queueEntry is the part of a Place that belongs to a single queue.
type queueEntry struct {
	path           string
	nodes          []string // the paths of the client's znodes; nil while they are not known to exist
	cachedChildren []string // a recent listing of path, which the next listChildren call uses instead of a request
}

// Enter joins the wait queues at one or more paths in a single transaction. Two clients that join the same
// queues therefore have the same order in all of them and cannot deadlock. Missing parents are created as
// [Acquire] describes.
//
// The error is the cause of ctx or an error from package ops. Enter retries while no server is reachable.
// After a failure it cleans up with [Place.Leave].
func Enter(ctx context.Context, c *ops.Conn, paths []string, opts LockOptions) (*Place, error) {
	return enterWithRoot(ctx, c, paths, opts, nil)
}

// enterWithRoot implements Enter. root describes the recipe that contains the queue, and is nil for a plain
// lock.
func enterWithRoot(ctx context.Context, c *ops.Conn, paths []string, opts LockOptions, root *recipeRoot) (*Place, error) {
	if err := checkPaths(paths); err != nil {
		return nil, err
	}

	// After a rollback, jobs may still run under leases that the server has forgotten.
	if opts.Try && rollback.OldLeasesLeft(c.Server()) > 0 {
		return nil, ErrBusy
	}
	if err := rollback.AwaitOldLeases(ctx, c.Server()); err != nil {
		return nil, err
	}

	if opts.Data == nil {
		opts.Data = []byte(Who())
	}
	opts.Terms.Asked = cmp.Or(opts.Terms.Asked, time.Now())

	recipePaths := paths
	if opts.Within != "" {
		recipePaths = []string{opts.Within}
	}

	if opts.OnWarning == nil {
		opts.OnWarning = opts.OnMessage
	}

	// The GUID always starts with "f". If a name lacks Curator's marker, Curator compares the whole name with its
	// sequence numbers. A name that starts with a letter sorts after any number, so Curator never waits for it.
	p := &Place{conn: c.Recipe(recipePaths...), opts: opts, guid: "f" + recipelayout.NewID()[1:], root: root, processExit: cleanup.ExitOf(ctx)}
	p.guidHex = strings.ReplaceAll(p.guid, "-", "")
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		p.entries = append(p.entries, &queueEntry{path: path})
	}

	if opts.Guard {
		// Start the watchdog before creating the znodes. It is a helper process that closes the session if
		// this process is killed. Without it, the znodes would block the queue until the session expired.
		_ = runner.Guard(c) // retried, with error reporting, when the wait or the job starts
	}

	if err := p.enter(ctx); err != nil {
		p.Leave()
		return nil, err
	}
	return p, nil
}

// enter creates the client's znodes and any missing parents in one transaction. If the transaction fails, it
// corrects its list of missing parents and tries again.
func (p *Place) enter(ctx context.Context) error {
	parent, node := wire.OpCreateContainer, wire.OpCreate2
	if p.opts.Layout == Kazoo || p.opts.Layout == Both {
		parent = wire.OpCreate // kazoo's Lock fails if the servers delete the parent
	}

	var missing []string // sorted, so that parents precede their children
	lists := p.paths()
	var values []string
	if p.root != nil {
		missing = slices.Clone(p.root.missingParents)
		values = []string{p.root.path}
		if p.root.wantChildren {
			lists = append(lists, p.root.path)
		}
	}

	// The survey looks for missing parents during the first attempt, for use in the second.
	var likelyMissing []string
	var survey sync.WaitGroup
	survey.Go(func() { likelyMissing = p.conn.Survey(ctx, append(ancestors(p.paths()...), p.paths()[1:]...)...) })

	for {
		results, found, err := p.conn.CreateThenRead(ctx, p.createOps(parent, node, missing), lists, values)
		p.mayExist = p.mayExist || err == nil || errors.Is(err, ops.ErrOutcomeUnknown)
		p.clock.createdAt, p.clock.uptime = time.Now(), ops.MonotonicNow()
		survey.Wait()

		at := ""
		if cause, ok := errors.AsType[*ops.Error](err); ok {
			at = cause.Path
		}
		switch {
		case err == nil:
			p.recordCreated(results, found)
			return p.readCzxid(ctx)
		case errors.Is(err, ops.ErrOutcomeUnknown):
			if found, err := p.findUnacknowledged(ctx); found || err != nil {
				return err
			}
		case errors.Is(err, ops.ErrNoNode) && ops.Parent(at) == "/": // the chroot does not exist
			_, err := p.conn.Create(ctx, "/", nil, ops.CreateOptions{Parents: true})
			chrootMayExist := err == nil || errors.Is(err, ops.ErrNodeExists) || errors.Is(err, ops.ErrOutcomeUnknown)
			if !chrootMayExist && !shouldWaitForServer(ctx, err) {
				return err
			}
		case errors.Is(err, ops.ErrNoNode):
			missing = slices.Concat(missing, likelyMissing, []string{ops.Parent(at)})
			slices.Sort(missing)
			missing = slices.Compact(missing)
			likelyMissing = nil
		case errors.Is(err, ops.ErrNodeExists): // another client has created this parent
			missing = slices.DeleteFunc(missing, func(m string) bool { return m == at })
		case node != wire.OpCreate && (errors.Is(err, ops.ErrUnsupported) || errors.Is(err, wire.CodeMarshallingError)):
			parent, node = wire.OpCreate, wire.OpCreate // servers before 3.5 support no other create in a transaction
		case !shouldWaitForServer(ctx, err):
			return err
		}
	}
}

// ancestors returns the sorted ancestors of paths, excluding the root.
func ancestors(paths ...string) (above []string) {
	for _, path := range paths {
		for path = ops.Parent(path); path != "/"; path = ops.Parent(path) {
			above = append(above, path)
		}
	}
	slices.Sort(above)
	return slices.Compact(above)
}

// createOps returns the transaction that creates the missing parents and the client's znodes. parent and node
// are the create opcodes for each.
func (p *Place) createOps(parent, node wire.Op, missing []string) (txn []wire.MultiOp) {
	for _, m := range missing {
		var data []byte
		if p.root != nil && m == p.root.path {
			data = p.root.data
		}

		isKept := p.opts.KeepParents && !p.belongsToRecipe(m)
		txn = append(txn, ops.CreateOp(m, data, ops.CreateOptions{Container: parent == wire.OpCreateContainer && !isKept}))
	}

	for _, s := range p.entries {
		for _, prefix := range nodePrefixes(s.path, p.opts.Kind, p.opts.Layout, p.guid, p.guidHex) {
			op := ops.CreateOp(prefix, p.opts.Data, ops.CreateOptions{Ephemeral: true, Sequential: true})
			op.Op = node
			txn = append(txn, op)
		}
	}
	return txn
}

// belongsToRecipe reports whether path, a parent of the client's znodes, is part of the lock, election or semaphore
// rather than one of its ancestors.
func (p *Place) belongsToRecipe(path string) bool {
	isEnclosed := p.opts.Within != "" && zpath.Within(path, p.opts.Within)
	return isEnclosed || slices.Contains(p.paths(), path)
}

// recordCreated stores the results of the create transaction. They list the parents first, followed by an
// equal number of znodes for each queue.
func (p *Place) recordCreated(created []wire.MultiResult, found []ops.Found) {
	if p.root != nil {
		p.root.snapshot = found[len(found)-1]
		if p.root.wantChildren {
			p.root.snapshot.Children = found[len(p.entries)].Children
		}
	}

	each := p.nodesPerQueue()
	own := created[len(created)-each*len(p.entries):]
	for i, s := range p.entries {
		s.cachedChildren = found[i].Children
		s.nodes = nil
		for _, m := range own[i*each : (i+1)*each] {
			s.nodes = append(s.nodes, m.Path)
		}
	}

	for _, m := range created { // one transaction created them all, so they share a czxid
		if m.Stat.Czxid > 0 {
			p.setFence(m.Stat.Czxid, m.Stat.Ctime)
		}
	}
}

func (p *Place) setFence(czxid, ctime int64) {
	p.fence = czxid
	p.clock.ctime = max(p.clock.ctime, ctime)
}

// nodesPerQueue returns the number of znodes that the client creates in each queue; see namePatterns.
func (p *Place) nodesPerQueue() int { return len(nodePrefixes("", p.opts.Kind, p.opts.Layout, "", "")) }

// readCzxid reads the czxid of the client's znodes, which is the fencing token, unless the create reply
// included it.
func (p *Place) readCzxid(ctx context.Context) error {
	for p.fence == 0 {
		stat, err := p.conn.Stat(ctx, p.entries[0].nodes[0])
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return nil // First and Hold report the deletion
		case err != nil && !shouldWaitForServer(ctx, err):
			return err
		}
		if err == nil {
			p.setFence(stat.Czxid, stat.Ctime)
		}
	}
	return nil
}

// findUnacknowledged syncs, and then looks for znodes whose create request got no reply. It reports whether
// all of them exist. It retries while no server is reachable.
func (p *Place) findUnacknowledged(ctx context.Context) (all bool, err error) {
	all = true
	for _, s := range p.entries {
		names, err := p.conn.FreshChildren(ctx, s.path)
		for shouldWaitForServer(ctx, err) {
			names, err = p.conn.FreshChildren(ctx, s.path)
		}
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, err
		}

		own, err := p.ownNodes(ctx, s, names)
		if err != nil {
			return false, err
		}
		// If several create requests were applied, keep the first. listChildren deletes the duplicates.
		s.nodes = own[:min(len(own), p.nodesPerQueue())]
		all = all && len(own) >= p.nodesPerQueue()
	}

	if !all {
		return false, nil
	}
	return true, p.readCzxid(ctx)
}

// ownNodes returns the paths of the znodes among names that this Place created, in sequence order.
func (p *Place) ownNodes(ctx context.Context, s *queueEntry, names []string) (own []string, err error) {
	for _, name := range names {
		if !strings.Contains(name, p.guid) && !strings.Contains(name, p.guidHex) {
			continue
		}

		path := ops.Join(s.path, name)
		if slices.Contains(s.nodes, path) {
			own = append(own, path)
			continue
		}

		stat, ok, err := p.conn.Exists(ctx, path)
		for shouldWaitForServer(ctx, err) {
			stat, ok, err = p.conn.Exists(ctx, path)
		}
		if err != nil {
			return nil, err
		}
		if ok && stat.EphemeralOwner == p.conn.SessionID() { // otherwise the znode is a copy made by another client
			own = append(own, path)
		}
	}

	slices.SortFunc(own, ops.BySequence)
	return own, nil
}

func (p *Place) paths() (paths []string) {
	for _, s := range p.entries {
		paths = append(paths, s.path)
	}
	return paths
}

// Nodes returns the paths of the client's znodes.
func (p *Place) Nodes() (nodes []string) {
	for _, s := range p.entries {
		nodes = append(nodes, s.nodes...)
	}
	return nodes
}

// firstNodePerPath returns the client's first znode in each queue. These are the znodes shown in messages.
func (p *Place) firstNodePerPath() (names []string) {
	for _, s := range p.entries {
		names = append(names, s.nodes[0])
	}
	return names
}

// Hold starts a lease on the znodes, regardless of their position in the queue. It returns once the lease has
// enough time left to start work. The Place must not be used afterwards.
//
// The error is [lease.ErrDeleted] if another client has deleted a znode. To retry, call Leave and then Enter.
func (p *Place) Hold(ctx context.Context) (*Held, error) {
	nodes := p.Nodes()
	l := lease.Keep(p.conn.Conn, nodes[0], p.opts.Grace, nodes[1:]...)
	if err := l.Ready(ctx); err != nil {
		l.Stop()
		return nil, err
	}
	return &Held{
		Lease:            l,
		conn:             p.conn.Conn,
		paths:            p.paths(),
		firstNodePerPath: p.firstNodePerPath(),
		kind:             p.opts.Kind,
		layout:           p.opts.Layout,
		clientName:       cmp.Or(recipelayout.ClientName(string(p.opts.Data)), Who()),
		fence:            p.fence,
		clock:            p.clock,
		runPolicy:        p.opts.Terms,
		onMessage:        p.opts.OnMessage,
		onWarning:        p.opts.OnWarning,
	}, nil
}

// Leave deletes the znodes, even if their create request got no answer. It takes at most the session timeout.
// If it cannot delete the znodes, it closes the session: orphaned znodes would block every client after them.
// It does nothing if the znodes were never created or are already deleted.
func (p *Place) Leave() { p.leave() }

// leave implements Leave. It reports whether the client has lost the permission to read its queues.
func (p *Place) leave() bool {
	if !p.mayExist {
		return false
	}
	p.mayExist = false // the cleanup either deletes the znodes or closes the session

	// The flag is atomic because the cleanup may continue in the background.
	var lockedOut atomic.Bool

	// If the cleanup fails, it closes the session.
	_ = cleanup.Run(p.conn, p.processExit, strings.Join(p.paths(), ", "), func(ctx context.Context) error {
		if !p.knowsAllNodes() {
			_, err := p.findUnacknowledged(ctx)
			if errors.Is(err, ops.ErrNoAuth) && p.ownsNoNode(ctx) {
				return nil
			}
			if err != nil && !p.knowsAllNodes() {
				return err
			}
		}

		err := p.conn.DeleteSurely(ctx, p.Nodes()...)
		if errors.Is(err, ops.ErrNoAuth) {
			lockedOut.Store(errors.Is(lockout.Access{Read: p.paths()}.Check(ctx, p.conn.Conn), ops.ErrNoAuth))
		}
		return err
	})
	return lockedOut.Load()
}

// ownsNoNode reports whether the servers confirm that the client has no znode in any queue. Unlike a listing of the
// queues, this needs no permission.
func (p *Place) ownsNoNode(ctx context.Context) bool {
	if err := p.conn.Sync(ctx, p.entries[0].path); err != nil {
		return false
	}

	paths, err := p.conn.Ephemerals(ctx)
	isOwn := func(path string) bool { return strings.Contains(path, p.guid) || strings.Contains(path, p.guidHex) }
	return err == nil && !slices.ContainsFunc(paths, isOwn)
}

// knowsAllNodes reports whether the client's znodes are known for every queue. An interrupted search for them may
// have covered only some of the queues.
func (p *Place) knowsAllNodes() bool {
	return !slices.ContainsFunc(p.entries, func(s *queueEntry) bool { return len(s.nodes) == 0 })
}

// errSessionAbandoned is returned when a client needs to rejoin the queue but [Place.Leave] had to close its
// session. As after any other session loss, the caller can continue with a new session.
var errSessionAbandoned = errtext.New(ops.ErrSessionExpired, "the session was closed because no server responded")
