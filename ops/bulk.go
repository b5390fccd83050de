package ops

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// Want selects the parts of each znode that [Conn.ReadAll] reads.
type Want struct {
	Stat     bool
	Data     bool // implies Stat
	Children bool // child names, unsorted

	HidePlaceholders bool // omit placeholder znodes, as in [ScanOptions]; used only by [Conn.ReadAll]
}

// Found is the result of reading one znode with [Conn.ReadAll].
type Found struct {
	Stat     Stat
	Data     []byte
	Children []string
	Err      error // ErrNoNode or ErrNoAuth if the znode could not be read
}

// ReadAll reads many znodes and returns the results in the order of paths. It keeps at most about 16 MiB of
// replies in flight, estimating their size from a random sample. A missing or unreadable znode is reported in
// [Found.Err] and does not fail the call.
func (c *Conn) ReadAll(ctx context.Context, paths []string, want Want) ([]Found, error) {
	r := bulkReader{c: c}
	return readPaced(ctx, paths, func(some []*Visit) error {
		if err := r.read(ctx, some, want); err != nil || !want.HidePlaceholders {
			return err
		}
		return r.hidePlaceholders(ctx, some)
	})
}

// readPaced calls read for successive chunks of paths, observing the rate limit in ctx.
func readPaced(ctx context.Context, paths []string, read func([]*Visit) error) ([]Found, error) {
	all, err := newVisits("read", paths)
	if err != nil {
		return nil, err
	}

	pace := pacerOf(ctx)
	for some := range slices.Chunk(all, pace.chunkSize()) {
		if err := pace.wait(ctx, len(some)); err != nil {
			return nil, wrapError("read", some[0].Path, err)
		}
		if err := read(some); err != nil {
			return nil, err
		}
	}

	found := make([]Found, len(all))
	for i, v := range all {
		found[i] = v.Found
	}
	return found, nil
}

// newVisits validates paths and returns an empty Visit for each. name is the operation name to use in errors.
func newVisits(name string, paths []string) ([]*Visit, error) {
	visits := make([]Visit, len(paths))
	all := make([]*Visit, len(paths))
	for i, p := range paths {
		if err := CheckPath(p); err != nil {
			return nil, wrapError(name, p, err)
		}
		visits[i].Path = p
		all[i] = &visits[i]
	}
	return all, nil
}

// filterVisits returns the znodes without an error for which keep is true.
func filterVisits(all []*Visit, keep func(*Visit) bool) []*Visit {
	var some []*Visit
	for _, v := range all {
		if v.Err == nil && keep(v) {
			some = append(some, v)
		}
	}
	return some
}

// bulkReader reads many znodes, using the cheapest request types that return the wanted fields.
type bulkReader struct {
	c               *Conn
	pinnedTransport *zkTransport // if set, use only this connection and fail with ErrMissed if it is lost
	watch           bool         // each read sets a one-time watch
	ignoreChroot    bool         // the paths are the servers' own, and may lie outside the chroot
}

// chroot returns the prefix to add to each path.
func (r bulkReader) chroot() string {
	if r.ignoreChroot {
		return ""
	}
	return r.c.cfg.Chroot
}

// read fills in the fields that want selects.
func (r bulkReader) read(ctx context.Context, all []*Visit, want Want) error {
	var reads []wire.Op
	switch {
	case want.Data:
		if err := r.readSizes(ctx, all); err != nil {
			return err
		}
		reads = append(reads, wire.OpGetData)
	case want.Stat && want.Children:
		return r.readEach(ctx, all, wire.OpGetChildren2)
	case !want.Children:
		return r.readEach(ctx, all, wire.OpExists)
	}
	if want.Children {
		reads = append(reads, wire.OpGetChildren)
	}
	return r.readEach(ctx, all, reads...)
}

// readEach sends the same reads for each znode that has no error yet.
func (r bulkReader) readEach(ctx context.Context, all []*Visit, reads ...wire.Op) error {
	p := readPass{bulkReader: r, reads: reads, unread: all}
	return p.run(ctx)
}

// While value sizes are unknown, a readPass starts with few requests and doubles their number each round
// trip. On a high-latency link it is faster to fetch the sizes first, unless there are very few or very many
// values.
const (
	highLatency = 2 * time.Millisecond
	fewValues   = 32
	manyValues  = 1000
)

// readSizes reads the Stat of znodes before their values, if that saves time.
func (r bulkReader) readSizes(ctx context.Context, all []*Visit) error {
	if len(all) <= fewValues || len(all) > manyValues || r.c.minRoundTrip() < highLatency {
		return nil
	}

	wait := r.c.detectMeanwhile(ctx) // for the values
	defer wait()
	return r.readEach(ctx, filterVisits(all, func(v *Visit) bool { return !v.hasStat() }), wire.OpExists)
}

func (f *Found) hasStat() bool { return f.Stat != Stat{} }

func dropData(all []*Visit) {
	for _, v := range all {
		v.Data = nil
	}
}
