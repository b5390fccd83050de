package ops

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/ops/wire"
)

// Want selects what ReadAll reads of each znode.
type Want struct {
	Stat     bool
	Data     bool // with the Stat
	Children bool // names, in no order
}

// Found is what ReadAll has found of a znode.
type Found struct {
	Stat     Stat
	Data     []byte
	Children []string
	Err      error // why there is nothing: ErrNoNode, ErrNoAuth, or a code of the server
}

// One request reads many znodes, and each read succeeds or fails by itself. The size of the reply
// limits their number, because it must fit into the memory of both sides.
const (
	framesInFlight = 4
	frameBytes     = 1 << 20 // size of a reply, estimated from the reply before it
	maxLists       = 250     // lists of children in a frame
	maxValues      = 60      // values in a frame: each may have a megabyte
	longValue      = 8 << 10 // from this size on, a value is not read only for its Stat
)

// ReadAll reads many znodes, as many in a request as the servers allow, and returns the results in
// the order of paths. A znode that does not exist or may not be read does not end it.
func (c *Conn) ReadAll(ctx context.Context, paths []string, want Want) ([]Found, error) {
	if err := checkPaths("read", paths); err != nil {
		return nil, err
	}
	return c.readAll(ctx, paths, want, c.read)
}

// readAll is ReadAll for paths that are known to be valid.
func (c *Conn) readAll(ctx context.Context, paths []string, want Want, ask asking) ([]Found, error) {
	found := make([]Found, len(paths))
	err := c.readInto(ctx, paths, want, ask, func(i int) *Found { return &found[i] })
	if err != nil {
		return nil, err
	}
	return found, nil
}

func checkPaths(name string, paths []string) error {
	for _, p := range paths {
		if err := CheckPath(p); err != nil {
			return fail(name, p, err)
		}
	}
	return nil
}

// asking sends a read and returns the body of its reply.
type asking func(ctx context.Context, op wire.Op, path string, body wire.Record) ([]byte, error)

// read is asking on any connection of the session.
func (c *Conn) read(ctx context.Context, op wire.Op, path string, body wire.Record) ([]byte, error) {
	b, _, err := c.do(ctx, "read", op, path, body)
	return b, err
}

// readInto reads znodes into what found returns for each, which is empty or has results of another read.
func (c *Conn) readInto(ctx context.Context, paths []string, want Want, ask asking, found func(i int) *Found) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r := &reader{c: c, ask: ask, want: want, paths: paths, found: found}
	work := func() { // ends when all is read
		for ctx.Err() == nil {
			from, to := r.take()
			if from == to {
				return
			}
			if err := r.read(ctx, from, to); err != nil {
				cancel(err) // the first one stays
			}
		}
	}
	// The first frame goes alone: it shows how long values are, and whether the servers know
	// multiRead. A server that does not closes the connection.
	if from, to := r.take(); from < to {
		if err := r.read(ctx, from, to); err != nil {
			return err
		}
	}
	var wg sync.WaitGroup
	for range framesInFlight {
		wg.Go(work)
	}
	wg.Wait()
	return context.Cause(ctx)
}

// reader is one ReadAll.
type reader struct {
	c     *Conn
	ask   asking
	want  Want
	paths []string
	found func(i int) *Found
	mean  atomic.Int64 // average size of a znode in the last frame, in bytes

	mu   sync.Mutex
	next int
}

// take returns the bounds of the znodes to read next.
func (r *reader) take() (from, to int) {
	n := maxLists
	if r.want.values() {
		n = maxValues
	}
	if mean := r.mean.Load(); mean > 0 {
		n = int(min(int64(n), max(1, frameBytes/mean)))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	from = r.next
	r.next = min(from+n, len(r.paths))
	return from, r.next
}

// read reads the znodes from from to before to.
func (r *reader) read(ctx context.Context, from, to int) error {
	if to-from == 1 || r.c.oneByOne.Load() || !r.want.Data && r.mean.Load() > longValue {
		return r.apart(ctx, from, to)
	}
	err := r.together(ctx, from, to)
	switch {
	case errors.Is(err, ErrUnsupported):
		r.c.oneByOne.Store(true)
		return r.apart(ctx, from, to)
	case errors.Is(err, ErrTooLarge):
		half := (from + to) / 2
		if err := r.read(ctx, from, half); err != nil {
			return err
		}
		return r.read(ctx, half, to)
	}
	return err
}

// together reads znodes with one request.
func (r *reader) together(ctx context.Context, from, to int) error {
	body, err := r.ask(ctx, wire.OpMultiRead, r.paths[from], &readRequest{r.c.cfg.Chroot, r.paths[from:to], r.want})
	if err != nil {
		return err
	}
	r.mean.Store(int64(len(body) / (to - from)))
	d := wire.NewDecoder(body)
	for i := from; i < to; i++ {
		again, err := r.fill(r.found(i), &d)
		if err != nil {
			return fail("read", r.paths[i], err)
		}
		if again { // the reply was long enough for the server
			if err := r.apart(ctx, i, i+1); err != nil {
				return err
			}
		}
	}
	return nil
}

// readRequest is a multiRead with the same reads for each znode.
type readRequest struct {
	chroot string
	paths  []string
	want   Want
}

// Append encodes the record.
func (r *readRequest) Append(b []byte) []byte {
	for _, p := range r.paths {
		p = under(r.chroot, p)
		if r.want.values() {
			b = wire.AppendMultiRead(b, wire.OpGetData, p)
		}
		if r.want.Children {
			b = wire.AppendMultiRead(b, wire.OpGetChildren, p)
		}
	}
	return wire.AppendMultiHeader(b, wire.OpError, true, -1)
}

// values reports whether values are read: a multiRead gets the Stat only with them.
func (w Want) values() bool { return w.Data || w.Stat }

// fill takes the results for one znode from a reply. It returns true if the server wants to be asked again.
func (r *reader) fill(f *Found, d *wire.Decoder) (again bool, err error) {
	results := 0
	if r.want.values() {
		results++
	}
	if r.want.Children {
		results++
	}
	var m wire.MultiResult
	for range results {
		if !m.Next(d) {
			return false, cmp.Or(d.Err(), wire.ErrLength)
		}
		switch {
		case again || f.Err != nil: // the result before has decided
		case m.Op == wire.OpError && m.Err == wire.CodeThrottled:
			*f, again = Found{}, true
		case m.Op == wire.OpError:
			*f = Found{Err: codeError(m.Err)}
		case m.Op == wire.OpGetChildren:
			f.Children = m.Children
		default:
			f.Stat = statOf(&m.Stat)
			if r.want.Data {
				f.Data = m.Data
			}
		}
	}
	return again, nil
}

// apart reads znodes with a request or two for each, all on their way at once.
func (r *reader) apart(ctx context.Context, from, to int) error {
	errs := make([]error, to-from)
	var wg sync.WaitGroup
	for i := from; i < to; i++ {
		wg.Go(func() { errs[i-from] = r.single(ctx, r.paths[i], r.found(i)) })
	}
	wg.Wait()
	bytes := 0
	for i, err := range errs {
		if err != nil {
			return err
		}
		f := r.found(from + i)
		bytes += int(f.Stat.DataLength)
		for _, name := range f.Children {
			bytes += len(name)
		}
	}
	r.mean.Store(int64(bytes / (to - from)))
	return nil
}

func (r *reader) single(ctx context.Context, path string, f *Found) error {
	var err error
	switch {
	case r.want.Data:
		err = getData(ctx, r.ask, r.c.cfg.Chroot, path, false, f)
	case !r.want.Children:
		err = exists(ctx, r.ask, r.c.cfg.Chroot, path, false, f)
	}
	if err == nil && r.want.Children {
		err = getChildren(ctx, r.ask, r.c.cfg.Chroot, path, false, f)
	}
	return settled(f, err)
}

// settled stores an error that is about one znode in its result, and returns every other error.
func settled(f *Found, err error) error {
	if code, ok := errors.AsType[wire.Code](err); ok {
		*f = Found{Err: code}
		return nil
	}
	for _, refusal := range []error{ErrNoNode, ErrNoAuth} {
		if errors.Is(err, refusal) {
			*f = Found{Err: refusal}
			return nil
		}
	}
	return err
}

func getData(ctx context.Context, ask asking, chroot, path string, watch bool, f *Found) error {
	var r wire.GetDataResponse
	err := decoded(ctx, ask, wire.OpGetData, chroot, path, watch, &r)
	f.Data, f.Stat = r.Data, statOf(&r.Stat)
	return err
}

func exists(ctx context.Context, ask asking, chroot, path string, watch bool, f *Found) error {
	var s wire.Stat
	err := decoded(ctx, ask, wire.OpExists, chroot, path, watch, &s)
	f.Stat = statOf(&s)
	return err
}

// getChildren adds the children to a result. The Stat stays that of the data, if the data was read.
func getChildren(ctx context.Context, ask asking, chroot, path string, watch bool, f *Found) error {
	var r childrenAndStat
	err := decoded(ctx, ask, wire.OpGetChildren2, chroot, path, watch, &r)
	s := statOf(&r.stat)
	if was := f.Stat; was != (Stat{}) && was.Czxid == s.Czxid {
		s.Mzxid, s.Mtime, s.Version, s.DataLength = was.Mzxid, was.Mtime, was.Version, was.DataLength
	}
	f.Children, f.Stat = r.names, s
	return err
}

func decoded(ctx context.Context, ask asking, op wire.Op, chroot, path string, watch bool, r decoder) error {
	body, err := ask(ctx, op, path, &wire.PathWatchRequest{Path: under(chroot, path), Watch: watch})
	if err != nil {
		return err
	}
	d := wire.NewDecoder(body)
	r.Decode(&d)
	return fail("read", path, d.Err())
}
