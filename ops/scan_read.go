package ops

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// readZnodes reads the fields that s.opts selects, and returns the znodes in the same order. If the values
// take too much memory, it leaves some znodes for a later call, but never the first.
//
// A znode's Stat must be no newer than its child list. A consistent export stores that Stat, and compares it with a
// later one to find the children that it lacks. A newer Stat would already count such a child, and hide it.
func (s *scan) readZnodes(ctx context.Context, all []*Visit) (filled []*Visit, err error) {
	r := s.reader

	// The levels below the roots will need to know whether the servers support multiRead.
	if !s.opts.RootsOnly {
		wait := r.c.detectMeanwhile(ctx)
		defer wait()
	}

	// A lone znode needs no size estimate, so one round trip is enough. The ACL is read last, because it must not
	// be older than the Stat.
	if s.opts.RootsOnly && s.opts.Data && s.opts.ACL && len(s.stack) == 1 {
		return all, r.readEach(ctx, all, wire.OpGetData, wire.OpGetACL)
	}

	if s.opts.ACL { // read ACLs first, because the Stat in the reply gives the size of the value
		if err := r.readEach(ctx, all, wire.OpGetACL); err != nil {
			return nil, err
		}
	}

	var checked, unchecked []*Visit // split by whether the server has checked READ permission
	switch {
	case s.opts.Data:
		all, err = s.readValues(ctx, all)
		checked = all
	case s.opts.Stat && !s.opts.ACL:
		checked, unchecked, err = s.readStats(ctx, all)
	default:
		unchecked = all
	}
	if err != nil {
		return nil, err
	}

	parents := append(
		filterVisits(checked, func(v *Visit) bool { return s.hasChildrenToVisit(v) && len(v.Children) == 0 }),
		filterVisits(unchecked, func(v *Visit) bool { return !s.atLastLevel(v) })...)
	if err := r.readEach(ctx, parents, wire.OpGetChildren); err != nil {
		return nil, err
	}

	if s.opts.Stat {
		return all, r.checkReadable(ctx, filterVisits(unchecked, s.atLastLevel))
	}
	for _, v := range unchecked {
		v.Stat = Stat{} // be consistent: only some request types return a Stat
	}
	return all, nil
}

// multiRead does not support exists, so it can fetch a Stat only together with the value. If the values are
// small, that is still cheaper than one exists request per znode.
const (
	smallValueBytes = 2 << 10 // largest mean value size for which multiRead is used
	minSizeSamples  = 200     // minimum sample for predicting the next value sizes
)

// readStats reads the Stats of znodes. If recent values were small, it uses multiRead and discards the
// values. It returns the znodes that were read this way separately from the rest.
func (s *scan) readStats(ctx context.Context, all []*Visit) (withValue, without []*Visit, err error) {
	r := s.reader
	without = all
	if s.sizes.count >= minSizeSamples && s.sizes.bytes <= s.sizes.count*smallValueBytes && r.c.checkOpSupported(ctx, wire.OpMultiRead) == nil {
		p := readPass{bulkReader: r, reads: []wire.Op{wire.OpGetData}, unread: all, byteLimit: len(all) * smallValueBytes}
		if err := p.run(ctx); err != nil && !errors.Is(err, ErrTooLarge) {
			return nil, nil, err
		}
		withValue = filterVisits(all, (*Visit).hasStat)
		without = filterVisits(all, func(v *Visit) bool { return !v.hasStat() })
	}

	if err := r.readEach(ctx, without, wire.OpExists); err != nil {
		return nil, nil, err
	}
	dropData(all)

	if len(all) >= minSizeSamples {
		s.sizes = valueSample{}
	}
	for _, v := range all {
		s.sizes.count++
		s.sizes.bytes += int(v.Stat.DataLength)
	}
	return withValue, without, nil
}

func (s *scan) atLastLevel(v *Visit) bool {
	return s.opts.RootsOnly || (s.opts.Depth > 0 && v.Depth >= s.opts.Depth)
}

func (s *scan) hasChildrenToVisit(v *Visit) bool { return !s.atLastLevel(v) && v.Stat.NumChildren > 0 }

// readValues reads values up to the read-ahead limit, and returns the znodes that it has read. It may also read their
// child lists.
func (s *scan) readValues(ctx context.Context, all []*Visit) ([]*Visit, error) {
	r := s.reader
	if err := r.readSizes(ctx, all); err != nil {
		return nil, err
	}

	var statsAtACLRead []Stat
	if s.opts.ACL {
		statsAtACLRead = make([]Stat, len(all))
		for i, v := range all {
			statsAtACLRead[i] = v.Stat
		}
	}

	// If the Stats show that at least half of the znodes have children, the lists share a round trip with the values.
	// Each list comes after its value, because it must not be older than the Stat.
	reads := []wire.Op{wire.OpGetData}
	if 2*len(filterVisits(all, s.hasChildrenToVisit)) >= len(all) && !slices.ContainsFunc(all, s.atLastLevel) {
		reads = []wire.Op{wire.OpGetData, wire.OpGetChildren}
	}

	p := readPass{bulkReader: r, reads: reads, unread: all, byteLimit: 2 * readAheadBytes}
	if err := p.run(ctx); err != nil {
		return nil, err
	}

	// The scan needs the first znode to make progress.
	if i := slices.Index(p.unread, all[0]); i >= 0 {
		p.unread = slices.Delete(slices.Clone(p.unread), i, i+1)
		if err := r.readEach(ctx, all[:1], wire.OpGetData); err != nil {
			return nil, err
		}
	}

	// Reread ACLs that changed meanwhile. Callers use the Stat to detect changes, so the ACL must not be
	// older than the Stat.
	var stale []*Visit
	for i, v := range all {
		if s.opts.ACL && (v.Stat.Aversion != statsAtACLRead[i].Aversion || v.Stat.Czxid != statsAtACLRead[i].Czxid) {
			stale = append(stale, v)
		}
	}

	if len(p.unread) > 0 {
		unread := make(map[*Visit]bool)
		for _, v := range p.unread {
			unread[v] = true
		}
		all = slices.DeleteFunc(all, func(v *Visit) bool { return unread[v] })
	}
	return all, r.readEach(ctx, stale, wire.OpGetACL)
}

// checkReadable marks the znodes that the session may not read. Having a Stat proves nothing, because many
// servers return it without a permission check. checkReadable requests the child list or the value, whichever
// is smaller; one of them is nearly always empty.
func (r bulkReader) checkReadable(ctx context.Context, all []*Visit) error {
	copies := make([]Visit, len(all))
	byRead := make(map[wire.Op][]*Visit)
	for i, v := range all {
		copies[i] = *v
		op := wire.OpGetChildren
		if int(v.Stat.DataLength) < childListBytes(v.Stat) {
			op = wire.OpGetData
		}
		byRead[op] = append(byRead[op], &copies[i])
	}

	for op, some := range byRead {
		if err := r.readEach(ctx, some, op); err != nil {
			return err
		}
	}

	for i, v := range all {
		if err := copies[i].Err; err != nil {
			v.Found = Found{Err: err}
		}
	}
	return nil
}
