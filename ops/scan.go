package ops

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops/wire"
)

// ScanOptions selects the znodes of a scan and the data that it reads.
type ScanOptions struct {
	Stat  bool
	Data  bool // and the Stat
	ACL   bool
	Depth int // levels below the root; 0 is all

	// HideKeepers leaves out the children zooctl_keep__2147483647, also from Stat.NumChildren. Such a keeper stops the
	// servers from deleting the path of a lock that has got a value.
	HideKeepers bool
}

// Visit is a znode of a scan. If Err is set, the znode exists but could not be read.
type Visit struct {
	Path  string
	Depth int // 0 is the root
	Found
	ACL []wire.ACL
}

// Scan visits the subtree at root, parents before children, sorted by name. It reads ahead with many znodes in
// a request, also while the caller works on those that it has, and keeps no more than those and their siblings in
// memory. It skips znodes that are deleted during the scan, but root must exist. An error ends the scan.
//
// It waits for about 16 MiB of replies at most; see also [WithPace].
func (c *Conn) Scan(ctx context.Context, root string, opts ScanOptions) iter.Seq2[Visit, error] {
	return c.ScanSome(ctx, root, opts, nil)
}

// ScanSome is [Conn.Scan] for a part of the subtree. choose gets the children of a znode, in no order, and returns
// those to visit; it must not change the list. It runs ahead of the visits, on another goroutine. A nil choose
// takes all.
//
// Most programs want [Conn.Scan].
func (c *Conn) ScanSome(ctx context.Context, root string, opts ScanOptions, choose func(path string, children []string) []string) iter.Seq2[Visit, error] {
	return func(yield func(Visit, error) bool) {
		if err := CheckPath(root); err != nil {
			yield(Visit{}, wrapError("read", root, err))
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		s := scan{c: c, opts: opts, choose: choose, order: zpath.OrderOf(ctx), waiting: []pending{{path: root}}}
		batches := make(chan []*Visit)
		var failed error
		go func() { // ends with the scan, or with ctx
			defer close(batches)
			failed = s.run(ctx, batches)
		}()
		defer func() {
			cancel()
			for range batches { // until the goroutine has ended
			}
		}()
		for batch := range batches {
			for _, next := range batch {
				v := *next
				*next = Visit{} // so that its value can be freed
				if !yield(v, nil) {
					return
				}
			}
		}
		if failed != nil {
			yield(Visit{}, failed)
		}
	}
}

// Limits for reading ahead. The number of znodes depends on the size of their values and the number of their
// children. One such batch is read while the caller has another.
const (
	maxAhead   = 4000
	namesAhead = 16000 // if only names are read: each batch starts with small requests, to sample the lists
	aheadBytes = 8 << 20
	firstCost  = aheadBytes / 240 // assumed bytes of a znode before any of its level was read
	costMemory = 256              // approximate number of cheap znodes after which a costly one is forgotten

	pendingBytes = 250 // memory of a znode that was read, besides its path and data
)

// pending is a znode that is still to be visited. Most have not been read, and need little memory.
type pending struct {
	path  string
	depth int
	visit *Visit // nil until it has been read
}

// scan is the state of one Scan.
type scan struct {
	c       *Conn
	opts    ScanOptions
	choose  func(path string, children []string) []string
	order   func(x, y string) int // nil is that of bytes
	costs   []int                 // by level: typical bytes of a znode, with its list of children
	waiting []pending             // znodes to visit, the next one last
	paths   pathBlock
	sizes   valueSample // of the latest znodes, if the scan reads only the Stat
}

// run passes on the znodes in batches.
func (s *scan) run(ctx context.Context, batches chan<- []*Visit) error {
	for len(s.waiting) > 0 {
		if err := s.advance(ctx); err != nil {
			return err
		}
		batch, err := s.popReady()
		if err != nil {
			return err
		}
		select {
		case batches <- batch:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// popReady takes the znodes that can be visited, up to the next one that has not been read.
func (s *scan) popReady() ([]*Visit, error) {
	first := len(s.waiting)
	for first > 0 && s.waiting[first-1].visit != nil {
		first--
	}
	batch := make([]*Visit, 0, len(s.waiting)-first)
	for _, p := range slices.Backward(s.waiting[first:]) {
		switch {
		case !errors.Is(p.visit.Err, ErrNoNode):
			batch = append(batch, p.visit)
		case p.depth == 0:
			return nil, wrapError("ls", p.path, ErrNoNode)
		}
	}
	clear(s.waiting[first:])
	s.waiting = s.waiting[:first]
	return batch, nil
}

// cost returns the expected number of bytes for a znode of a level. Znodes of one level are usually similar.
func (s *scan) cost(depth int) int {
	if depth < len(s.costs) {
		return s.costs[depth]
	}
	return firstCost
}

// updateCost updates the cost of a level. It falls slowly, because a few small znodes may precede large ones.
func (s *scan) updateCost(depth, bytes int) {
	for len(s.costs) <= depth {
		s.costs = append(s.costs, 0)
	}
	s.costs[depth] = max(bytes, s.costs[depth]-s.costs[depth]/costMemory)
}

// advance reads the next znodes and adds their children.
func (s *scan) advance(ctx context.Context) error {
	pace := pacerOf(ctx)
	most := namesAhead
	if s.opts.Stat || s.opts.Data || s.opts.ACL {
		most = maxAhead
	}
	top, unread := len(s.waiting), 0
	for size := 0; top > 0 && unread < min(most, pace.step()) && size < aheadBytes; {
		top--
		if next := s.waiting[top]; next.visit == nil {
			unread++
			size += s.cost(next.depth)
		} else {
			size += len(next.visit.Data)
		}
	}
	taken := slices.Clone(s.waiting[top:])
	visits := make([]Visit, 0, unread)
	all := make([]*Visit, 0, unread)
	for _, p := range slices.Backward(taken) {
		if p.visit == nil {
			visits = append(visits, Visit{Path: p.path, Depth: p.depth})
			all = append(all, &visits[len(visits)-1])
		}
	}
	if err := pace.wait(ctx, unread); err != nil {
		return err
	}
	filled, err := s.fill(ctx, all)
	if err == nil && s.opts.HideKeepers {
		err = reader{c: s.c}.hideKeepers(ctx, filled)
	}
	if err != nil {
		return err
	}
	s.waiting = s.waiting[:top]
	for _, p := range taken {
		if last := len(filled) - 1; last >= 0 && filled[last].Path == p.path {
			p.visit = filled[last]
			filled = filled[:last]
			s.pushChildren(p)
		}
		s.waiting = append(s.waiting, p)
	}
	return nil
}

// pushChildren puts the children of a znode that was read in front of those that wait.
func (s *scan) pushChildren(p pending) {
	bytes := len(p.visit.Data)
	names := p.visit.Children
	if s.choose != nil && len(names) > 0 {
		names = s.choose(p.path, names)
		for _, name := range p.visit.Children { // the list takes memory, whichever are chosen
			bytes += len(name)
		}
	}
	if s.order == nil {
		slices.Sort(names)
	} else {
		slices.SortFunc(names, s.order)
	}
	for _, name := range slices.Backward(names) {
		below := pending{path: s.paths.join(p.path, name), depth: p.depth + 1}
		bytes += len(below.path) + pendingBytes
		s.waiting = append(s.waiting, below)
	}
	s.updateCost(p.depth, bytes)
}

// pathBlock makes paths of which several share their memory: one kept path keeps a block.
type pathBlock struct{ strings.Builder }

// join is [Join].
func (b *pathBlock) join(parent, name string) string {
	const blockBytes = 4 << 10
	if need := len(parent) + 1 + len(name); b.Cap()-b.Len() < need {
		b.Reset()
		b.Grow(max(need, blockBytes))
	}
	from := b.Len()
	if parent != "/" {
		b.WriteString(parent)
	}
	b.WriteByte('/')
	b.WriteString(name)
	return b.String()[from:]
}
