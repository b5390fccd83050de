package ops

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/ops/wire"
)

// fill reads znodes, and returns them in their order. It leaves out some, but not the first, if
// the values take too much memory.
func (s *scan) fill(ctx context.Context, all []*Visit) (filled []*Visit, err error) {
	r := reader{c: s.c}
	if s.opts.ACL { // first, because its Stat gives the size of the value
		if err := r.readEach(ctx, all, wire.OpGetACL); err != nil {
			return nil, err
		}
	}
	readable := s.opts.Data // the server has checked the permission to read
	switch {
	case s.opts.Data:
		all, err = s.readValues(ctx, all)
	case s.opts.Stat && !s.opts.ACL:
		err = r.read(ctx, all, Want{Stat: true})
		readable = pacerOf(ctx).SmallValues
	}
	if err != nil {
		return nil, err
	}
	parents := filter(all, func(v *Visit) bool { return !s.atLastLevel(v) && (!readable || v.Stat.NumChildren > 0) })
	if err := r.readEach(ctx, parents, wire.OpGetChildren); err != nil {
		return nil, err
	}
	switch {
	case readable:
	case s.opts.Stat:
		err = r.checkReadable(ctx, filter(all, s.atLastLevel))
	default:
		for _, v := range all {
			v.Stat = Stat{} // only some requests bring it
		}
	}
	return all, err
}

func (s *scan) atLastLevel(v *Visit) bool { return s.opts.Depth > 0 && v.Depth >= s.opts.Depth }

// readValues reads values until there are enough, and returns their znodes.
func (s *scan) readValues(ctx context.Context, all []*Visit) ([]*Visit, error) {
	r := reader{c: s.c}
	if err := r.readSizes(ctx, all); err != nil {
		return nil, err
	}
	var atACL []Stat
	if s.opts.ACL {
		atACL = make([]Stat, len(all))
		for i, v := range all {
			atACL[i] = v.Stat
		}
	}
	p := readPass{reader: r, reads: []wire.Op{wire.OpGetData}, unread: all, byteLimit: 2 * aheadBytes}
	if err := p.run(ctx); err != nil {
		return nil, err
	}
	// An ACL must not be older than the Stat with which callers detect changes.
	var stale []*Visit
	for i, v := range all {
		if s.opts.ACL && (v.Stat.Aversion != atACL[i].Aversion || v.Stat.Czxid != atACL[i].Czxid) {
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

// checkReadable marks the znodes that may not be read: many servers give the Stat to every client. It asks for
// the list of children or for the value, whichever is shorter. Nearly always one of them is empty.
func (r reader) checkReadable(ctx context.Context, all []*Visit) error {
	copies := make([]Visit, len(all))
	byRead := make(map[wire.Op][]*Visit)
	for i, v := range all {
		copies[i] = *v
		op := wire.OpGetChildren
		if int(v.Stat.DataLength) < listBytes(v.Stat) {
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
