package ops

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// ScanOptions selects the znodes of a scan and the data that it reads.
type ScanOptions struct {
	Stat  bool
	Data  bool // implies Stat
	ACL   bool
	Depth int // maximum levels below the root; 0 means no limit

	// RootsOnly omits all descendants, and implies Stat. Unlike [Conn.ReadAll], such a scan can read ACLs, and
	// keeps only a few batches of values in memory.
	RootsOnly bool

	// HidePlaceholders omits placeholder znodes from the results and from Stat.NumChildren. A
	// placeholder is a child named zooctl_keep__2147483647. It stops the servers from deleting a lock's
	// container znode once that holds a value.
	HidePlaceholders bool
}

// Visit is one znode yielded by a scan. If Err is set, the znode exists but could not be read.
type Visit struct {
	Path  string
	Depth int // 0 is the root
	Found
	ACL []ACL
}

// Scan visits the subtree at root, parents before children and siblings sorted by name (but see "Context
// options" in the package documentation). It reads ahead in batches, concurrently with the caller, and keeps
// only those znodes and their siblings in memory. It skips znodes that are deleted during the scan, but root
// must exist. The scan stops after yielding an error.
//
// At most about 16 MiB of replies are in flight at a time. See also [WithPace].
func (c *Conn) Scan(ctx context.Context, root string, opts ScanOptions) iter.Seq2[Visit, error] {
	return c.ScanSome(ctx, root, opts, nil)
}

// ScanSome is like [Conn.Scan], but can prune the subtree. choose receives the unsorted children of a znode
// and returns the ones to visit; it must not modify its argument. It runs on another goroutine, ahead of the
// iteration. If choose is nil, all children are visited.
//
// Most programs want [Conn.Scan].
func (c *Conn) ScanSome(ctx context.Context, root string, opts ScanOptions, choose func(path string, children []string) []string) iter.Seq2[Visit, error] {
	return bulkReader{c: c}.scan(ctx, []string{root}, opts, choose)
}

// ScanAll yields what [Conn.Scan] would yield for each root in turn. It reads ahead across the roots, so it
// needs about as many round trips as one scan of their parent. Roots may repeat or contain each other.
//
// For a missing root, ScanAll yields [ErrNoNode] in that root's place and continues with the next root. Any
// other error stops the scan.
func (c *Conn) ScanAll(ctx context.Context, roots []string, opts ScanOptions) iter.Seq2[Visit, error] {
	return bulkReader{c: c}.scan(ctx, roots, opts, nil)
}

// scan implements [Conn.ScanSome] and [Conn.ScanAll].
func (r bulkReader) scan(ctx context.Context, roots []string, opts ScanOptions, choose func(path string, children []string) []string) iter.Seq2[Visit, error] {
	opts.Stat = opts.Stat || opts.RootsOnly

	return func(yield func(Visit, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		s := scan{reader: r, opts: opts, chooseChildren: choose, order: zpath.OrderOf(ctx)}
		batches := make(chan []*Visit)
		var failed error
		go func() { // exits when the scan is complete or ctx is cancelled
			defer close(batches)
			failed = s.run(ctx, roots, batches)
		}()
		defer func() {
			cancel()
			for range batches { // wait for the goroutine to exit
			}
		}()

		for batch := range batches {
			for _, next := range batch {
				v := *next
				*next = Visit{} // so that its value can be freed

				var err error
				if v.Depth == 0 && errors.Is(v.Err, ErrNoNode) {
					v, err = Visit{}, wrapError("ls", v.Path, ErrNoNode)
				}
				if !yield(v, err) {
					return
				}
			}
		}

		if failed != nil {
			yield(Visit{}, failed)
		}
	}
}

// Read-ahead limits. The number of znodes in a batch depends on their value sizes and child counts. One batch
// is read while the caller processes the previous one.
const (
	readAheadZnodes = 4000

	// readAheadNamesOnly replaces readAheadZnodes if the scan reads only names. It is higher because each batch starts
	// slowly to sample list sizes.
	readAheadNamesOnly = 16000

	readAheadBytes    = 8 << 20
	initialZnodeBytes = readAheadBytes / 240 // assumed znode size for a level that has not been read yet
	sizeDecayDivisor  = 256                  // each znode lowers the size estimate by at most 1/sizeDecayDivisor

	znodeOverheadBytes = 250 // memory of a znode that was read, besides its path and data
)

// pendingZnode is a znode that the scan has discovered but not yet yielded. It needs little memory until it
// is read.
type pendingZnode struct {
	path  string
	depth int
	visit *Visit // nil until it has been read
}

// scan is the state of one Scan or ScanAll.
type scan struct {
	reader         bulkReader
	opts           ScanOptions
	chooseChildren func(path string, children []string) []string
	order          func(x, y string) int // nil means byte order
	sizeByDepth    []int                 // estimated bytes per znode at each depth, including its child list
	stack          []pendingZnode        // stack of znodes to visit
	separateRoots  bool                  // a batch must not contain znodes of several roots
	paths          pathArena
	sizes          valueSample // recent value sizes, if the scan reads only Stats
}

// run reads the subtrees at roots and sends the znodes to batches.
func (s *scan) run(ctx context.Context, roots []string, batches chan<- []*Visit) error {
	// An invalid root stops the scan, but only after the roots before it have been visited.
	valid, invalid := validPrefix("read", roots)
	s.stack = make([]pendingZnode, 0, len(valid))
	for _, root := range slices.Backward(valid) {
		s.stack = append(s.stack, pendingZnode{path: root})
	}

	for len(s.stack) > 0 {
		err := s.readAhead(ctx)

		// One root can fail a shared batch. The roots before it must still be visited.
		mayConcernOneRoot := err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoServer)
		if mayConcernOneRoot && len(valid) > 1 && !s.separateRoots {
			s.separateRoots = true
			continue
		}
		if err != nil {
			return err
		}

		select {
		case batches <- s.popReady():
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return invalid
}

// validPrefix returns the paths before the first invalid one, and the error for that path. op is the operation
// name to use in the error.
func validPrefix(op string, paths []string) ([]string, error) {
	for i, path := range paths {
		if err := CheckPath(path); err != nil {
			return paths[:i], wrapError(op, path, err)
		}
	}
	return paths, nil
}

// popReady pops znodes off the stack until it reaches an unread znode. It returns those that still exist, and
// any missing roots.
func (s *scan) popReady() []*Visit {
	first := len(s.stack)
	for first > 0 && s.stack[first-1].visit != nil {
		first--
	}

	batch := make([]*Visit, 0, len(s.stack)-first)
	for _, p := range slices.Backward(s.stack[first:]) {
		if p.depth == 0 || !errors.Is(p.visit.Err, ErrNoNode) {
			batch = append(batch, p.visit)
		}
	}

	clear(s.stack[first:])
	s.stack = s.stack[:first]
	return batch
}

// estimatedSize returns the expected memory use in bytes of a znode at depth. Znodes at the same depth are
// usually similar.
func (s *scan) estimatedSize(depth int) int {
	if depth < len(s.sizeByDepth) {
		return s.sizeByDepth[depth]
	}
	if s.opts.RootsOnly { // there are no child lists, and readValues limits the values itself
		return znodeOverheadBytes
	}
	return initialZnodeBytes
}

// updateEstimatedSize updates the size estimate for a level. The estimate decays slowly, because a few small znodes
// may precede large ones.
func (s *scan) updateEstimatedSize(depth, bytes int) {
	for len(s.sizeByDepth) <= depth {
		s.sizeByDepth = append(s.sizeByDepth, 0)
	}
	s.sizeByDepth[depth] = max(bytes, s.sizeByDepth[depth]-s.sizeByDepth[depth]/sizeDecayDivisor)
}

// readAhead reads a batch of znodes from the top of the stack, and inserts each znode's children so that they
// are visited right after it.
func (s *scan) readAhead(ctx context.Context) error {
	pace := pacerOf(ctx)
	maxCount := readAheadNamesOnly
	if s.opts.Stat || s.opts.Data || s.opts.ACL {
		maxCount = readAheadZnodes
	}

	top, unread := len(s.stack), 0
	for size := 0; top > 0 && unread < min(maxCount, pace.chunkSize()) && size < readAheadBytes; {
		reachesNextRoot := top < len(s.stack) && s.stack[top-1].depth == 0
		if s.separateRoots && reachesNextRoot {
			break
		}

		top--
		if next := s.stack[top]; next.visit == nil {
			unread++
			size += s.estimatedSize(next.depth)
		} else {
			size += len(next.visit.Data)
		}
	}

	taken := slices.Clone(s.stack[top:])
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
	filled, err := s.readZnodes(ctx, all)
	if err == nil && s.opts.HidePlaceholders {
		err = s.reader.hidePlaceholders(ctx, filled)
	}
	if err != nil {
		return err
	}

	// Put the znodes back, which takes them in the reverse order of visits and filled. The results are matched by
	// pointer, because a path can be on the stack twice if the roots overlap.
	s.stack = s.stack[:top]
	for _, p := range taken {
		if p.visit == nil {
			unread--
			last := len(filled) - 1
			if last >= 0 && filled[last] == &visits[unread] {
				p.visit = filled[last]
				filled = filled[:last]
				s.pushChildren(p)
			}
		}
		s.stack = append(s.stack, p)
	}
	return nil
}

// pushChildren pushes the children of a znode that has been read onto the stack.
func (s *scan) pushChildren(p pendingZnode) {
	bytes := len(p.visit.Data)
	names := p.visit.Children
	if s.chooseChildren != nil && len(names) > 0 {
		names = s.chooseChildren(p.path, names)
		for _, name := range p.visit.Children { // the full list stays in memory, even if few children are chosen
			bytes += len(name)
		}
	}

	if s.order == nil {
		slices.Sort(names)
	} else {
		slices.SortFunc(names, s.order)
	}

	for _, name := range slices.Backward(names) {
		below := pendingZnode{path: s.paths.join(p.path, name), depth: p.depth + 1}
		bytes += len(below.path) + znodeOverheadBytes
		s.stack = append(s.stack, below)
	}
	s.updateEstimatedSize(p.depth, bytes)
}

// pathArena allocates path strings from shared blocks. Retaining one path keeps its whole block alive.
type pathArena struct{ strings.Builder }

// join is like [Join], but allocates from the arena.
func (a *pathArena) join(parent, name string) string {
	const blockBytes = 4 << 10
	if need := len(parent) + 1 + len(name); a.Cap()-a.Len() < need {
		a.Reset()
		a.Grow(max(need, blockBytes))
	}

	from := a.Len()
	if parent != "/" {
		a.WriteString(parent)
	}
	a.WriteByte('/')
	a.WriteString(name)
	return a.String()[from:]
}
