package recipes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/callback"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Place is a client's place in one or more queues. Locks, elections and semaphores use it. The client enters,
// waits until it is the first, and then holds the lock or leaves.
//
// A Place watches only the znode before its own, so that a release wakes one client. It belongs to one
// goroutine.
type Place struct {
	c       *ops.Recipe
	opts    LockOptions
	guid    string // in the names of its znodes only
	hex     string // the same without hyphens
	entries []*queueEntry
	fence   int64
	clock   serverClock
	sent    bool     // a create request may have reached the servers
	warned  []string // warnings that the user has got
	home    *placeHome
}

// placeHome is the znode of the recipe that a queue belongs to.
type placeHome struct {
	path    string
	data    []byte    // if the place creates it
	missing []string  // the znodes above the place that are known to be missing, in order
	list    bool      // found is to have the children
	found   ops.Found // as it was right after the place was created; no Stat if that is not known
}

// queueEntry is the place in one queue.
type queueEntry struct {
	path  string
	nodes []string // the paths of the client's znodes; nil while they are not known to exist
	names []string // all children of path, if they were just read
}

// Enter queues at one or more paths in one transaction. So two clients that enter the same queues have the
// same order in all of them, and cannot deadlock. It creates missing parents as containers, which the servers
// delete when they are empty, or, for kazoo, as persistent znodes.
//
// The error is the cause of ctx or one of package ops. Enter waits for a server that cannot be reached. After
// a failure no znode is left, as after [Place.Leave].
func Enter(ctx context.Context, c *ops.Conn, paths []string, opts LockOptions) (*Place, error) {
	return enterAt(ctx, c, paths, opts, nil)
}

// enterAt is Enter for a queue below home, which may be nil.
func enterAt(ctx context.Context, c *ops.Conn, paths []string, opts LockOptions, home *placeHome) (*Place, error) {
	if err := checkPaths(paths); err != nil {
		return nil, err
	}
	if opts.Data == nil {
		opts.Data = []byte(Who())
	}
	opts.Terms.Asked = cmp.Or(opts.Terms.Asked, time.Now())
	homes := paths
	if opts.Within != "" {
		homes = []string{opts.Within}
	}
	// If a name lacks Curator's mark, Curator compares the whole name with its sequence numbers. A name that
	// begins with a letter is greater than any number, so Curator never waits for it.
	opts.OnMessage = callback.Or(opts.OnMessage, opts.Tell)
	p := &Place{c: c.Recipe(homes...), opts: opts, guid: "f" + recipelayout.NewID()[1:], home: home}
	p.hex = strings.ReplaceAll(p.guid, "-", "")
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		p.entries = append(p.entries, &queueEntry{path: path})
	}
	if opts.Guard {
		// Before the create: a znode of a killed client that no guard knows of blocks the queue until the session expires.
		_ = runner.Guard(c) // a wait or the job tries again, and reports a failure
	}
	if err := p.enter(ctx); err != nil {
		p.Leave()
		return nil, err
	}
	return p, nil
}

// enter creates the znodes, with their missing parents.
func (p *Place) enter(ctx context.Context) error {
	parent, node := wire.OpCreateContainer, wire.OpCreate2
	if p.opts.Layout == Kazoo || p.opts.Layout == Both {
		parent = wire.OpCreate // kazoo's Lock fails if the servers delete the parent
	}
	var missing []string // in order, so that each comes before those below it
	lists := p.paths()
	var values []string
	if p.home != nil {
		missing, values = slices.Clone(p.home.missing), []string{p.home.path}
		if p.home.list {
			lists = append(lists, p.home.path)
		}
	}
	var likelyMissing []string
	var survey sync.WaitGroup // in the round trip of the first attempt, for the second
	survey.Go(func() { likelyMissing = p.c.Survey(ctx, append(ancestors(p.paths()...), p.paths()[1:]...)...) })
	for {
		p.sent = true
		results, found, err := p.c.CreateThenRead(ctx, p.createOps(parent, node, missing), lists, values)
		p.clock.createdAt = time.Now()
		survey.Wait()
		at := ""
		if bad, ok := errors.AsType[*ops.Error](err); ok {
			at = bad.Path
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
			_, err := p.c.Create(ctx, "/", nil, ops.CreateOptions{Parents: true})
			if err != nil && !errors.Is(err, ops.ErrNodeExists) && !errors.Is(err, ops.ErrOutcomeUnknown) && !shouldWaitForServer(ctx, err) {
				return err
			}
		case errors.Is(err, ops.ErrNoNode):
			missing = slices.Concat(missing, likelyMissing, []string{ops.Parent(at)})
			slices.Sort(missing)
			missing, likelyMissing = slices.Compact(missing), nil
		case errors.Is(err, ops.ErrNodeExists): // another client has created it
			missing = slices.DeleteFunc(missing, func(m string) bool { return m == at })
		case node != wire.OpCreate && (errors.Is(err, ops.ErrUnsupported) || errors.Is(err, wire.CodeMarshallingError)):
			parent, node = wire.OpCreate, wire.OpCreate // servers before 3.5 support no other create in a transaction
		case !shouldWaitForServer(ctx, err):
			return err
		}
	}
}

// ancestors returns the paths above these, without the root, in order.
func ancestors(paths ...string) (above []string) {
	for _, path := range paths {
		for path = ops.Parent(path); path != "/"; path = ops.Parent(path) {
			above = append(above, path)
		}
	}
	slices.Sort(above)
	return slices.Compact(above)
}

// createOps returns the transaction that creates the znodes.
func (p *Place) createOps(parent, node wire.Op, missing []string) (txn []wire.MultiOp) {
	for _, m := range missing {
		var data []byte
		if p.home != nil && m == p.home.path {
			data = p.home.data
		}
		txn = append(txn, ops.CreateOp(m, data, ops.CreateOptions{Container: parent == wire.OpCreateContainer}))
	}
	for _, s := range p.entries {
		for _, prefix := range prefixes(s.path, p.opts.Kind, p.opts.Layout, p.guid, p.hex) {
			op := ops.CreateOp(prefix, p.opts.Data, ops.CreateOptions{Ephemeral: true, Sequential: true})
			op.Op = node
			txn = append(txn, op)
		}
	}
	return txn
}

// recordCreated records what was created: first parents, then as many znodes for each queue.
func (p *Place) recordCreated(created []wire.MultiResult, found []ops.Found) {
	if p.home != nil {
		p.home.found = found[len(found)-1]
		if p.home.list {
			p.home.found.Children = found[len(p.entries)].Children
		}
	}
	each := p.nodesPerQueue()
	own := created[len(created)-each*len(p.entries):]
	for i, s := range p.entries {
		s.names, s.nodes = found[i].Children, nil
		for _, m := range own[i*each : (i+1)*each] {
			s.nodes = append(s.nodes, m.Path)
		}
	}
	for _, m := range created { // all have the same transaction id
		if m.Stat.Czxid > 0 {
			p.setFence(m.Stat.Czxid, m.Stat.Ctime)
		}
	}
}

func (p *Place) setFence(czxid, ctime int64) {
	p.fence = czxid
	p.clock.ctime = max(p.clock.ctime, ctime)
}

// nodesPerQueue returns the number of znodes for a place in one queue.
func (p *Place) nodesPerQueue() int { return len(prefixes("", p.opts.Kind, p.opts.Layout, "", "")) }

// readCzxid reads the id of the transaction that created the znodes, if the replies did not show it.
func (p *Place) readCzxid(ctx context.Context) error {
	for p.fence == 0 {
		stat, err := p.c.Stat(ctx, p.entries[0].nodes[0])
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return nil // deleted: First and Hold detect that
		case err != nil && !shouldWaitForServer(ctx, err):
			return err
		}
		if err == nil {
			p.setFence(stat.Czxid, stat.Ctime)
		}
	}
	return nil
}

// findUnacknowledged syncs, and then looks for znodes whose create request got no answer. It reports whether all exist. It
// waits for a server that cannot be reached.
func (p *Place) findUnacknowledged(ctx context.Context) (all bool, err error) {
	all = true
	for _, s := range p.entries {
		names, err := p.c.FreshChildren(ctx, s.path)
		for shouldWaitForServer(ctx, err) {
			names, err = p.c.FreshChildren(ctx, s.path)
		}
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, err
		}
		own, err := p.ownNodes(ctx, s, names)
		if err != nil {
			return false, err
		}
		// If several create requests were applied, the first one counts; before deletes the other znodes.
		s.nodes = own[:min(len(own), p.nodesPerQueue())]
		all = all && len(own) >= p.nodesPerQueue()
	}
	if !all {
		return false, nil
	}
	return true, p.readCzxid(ctx)
}

// ownNodes returns the paths of the znodes among names that this Place has created, the first one first.
func (p *Place) ownNodes(ctx context.Context, s *queueEntry, names []string) (own []string, err error) {
	for _, name := range names {
		if !strings.Contains(name, p.guid) && !strings.Contains(name, p.hex) {
			continue
		}
		path := ops.Join(s.path, name)
		if slices.Contains(s.nodes, path) {
			own = append(own, path)
			continue
		}
		stat, ok, err := p.c.Exists(ctx, path)
		for shouldWaitForServer(ctx, err) {
			stat, ok, err = p.c.Exists(ctx, path)
		}
		if err != nil {
			return nil, err
		}
		if ok && stat.EphemeralOwner == p.c.SessionID() { // otherwise another client has copied it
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

// names returns the first znode in each queue, which messages show.
func (p *Place) names() (names []string) {
	for _, s := range p.entries {
		names = append(names, s.nodes[0])
	}
	return names
}

// Hold starts a lease on the znodes, whatever their place in the queue, and returns when it is certain for
// long enough to start work. The Place must not be used afterwards.
//
// The error is [lease.ErrDeleted] if another client has deleted a znode. To try again, leave and enter again.
func (p *Place) Hold(ctx context.Context) (*Held, error) {
	nodes := p.Nodes()
	l := lease.Keep(p.c.Conn, nodes[0], p.opts.Grace, nodes[1:]...)
	if err := l.Ready(ctx); err != nil {
		l.Stop()
		return nil, err
	}
	return &Held{Lease: l, c: p.c.Conn, paths: p.paths(), names: p.names(), kind: p.opts.Kind, layout: p.opts.Layout,
		who: cmp.Or(recipelayout.ClientName(string(p.opts.Data)), Who()), fence: p.fence, clock: p.clock, terms: p.opts.Terms, onMessage: p.opts.OnMessage}, nil
}

// Leave deletes the znodes, even if their create request got no answer. It takes at most the session timeout.
// If it cannot delete the znodes, it closes the session: orphaned znodes would block every client after them.
func (p *Place) Leave() {
	if !p.sent || p.c.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), p.c.SessionTimeout())
	defer cancel()
	if len(p.Nodes()) == 0 {
		if _, err := p.findUnacknowledged(ctx); err == nil && len(p.Nodes()) == 0 {
			return
		}
	}
	deleteOrClose(ctx, p.c.Conn, p.Nodes())
}

// deleteOrClose deletes znodes or closes their session. If nodes is empty, the znodes could not be found, so
// the session is closed.
func deleteOrClose(ctx context.Context, c *ops.Conn, nodes []string) {
	if len(nodes) == 0 || c.DeleteSurely(ctx, nodes...) != nil {
		_ = c.Close() // the session expires even if this fails
	}
}

// errGivenUp is for a client that would enter again, but whose session [Place.Leave] had to close. Like after any
// other loss of a session, the caller can continue with a new one.
var errGivenUp = errtext.New(ops.ErrSessionExpired, "the session was given up, because no server answered")
