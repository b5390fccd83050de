package watch

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/catchup"
)

// One listing gives the names that have existed together. The value that a child had at that moment comes from the
// first of these sources that has it:
//
//   - The request for the listing, which also reads the children that have changed recently.
//   - The cache, if the child has no pending notice.
//   - A later read, if its Stat shows that the child has not been written since the listing.

// listRead is the result of [lister.readList].
type listRead struct {
	list    []Znode
	listed  int  // the number of children in the listing, of which list may omit some
	isExact bool // list is the state at the moment of the listing
}

// maxListReads is the number of attempts at an exact list between two batches.
const maxListReads = 3

// readList reads the children without changing the cache. It fails with [ops.ErrNoNode] if the parent is missing.
//
// Each attempt tells the next one which children the cache lacks, so that fewer remain for the later read.
func (l *lister) readList(ctx context.Context) (read listRead, err error) {
	for range maxListReads {
		read, err = l.readListOnce(ctx)
		if err != nil || read.isExact {
			break
		}
	}

	// A list must not go back in time after a reconnect.
	l.readUpTo = l.conn.Seen()
	return read, err
}

func (l *lister) readListOnce(ctx context.Context) (listRead, error) {
	cut, err := l.readListing(ctx)
	if err != nil {
		return listRead{}, err
	}
	listing := cut.Lists[0]
	if listing.Err != nil {
		return listRead{}, &ops.Error{Op: "watch", Path: l.parent, Err: listing.Err}
	}

	known := make(map[string]Znode)
	for _, v := range cut.Values {
		if v.Err == nil {
			known[v.Path] = Znode{v.Path, v.Stat, bytes.Clone(v.Data)}
		}
	}

	paths := l.childPaths(listing.Children)
	var unknown []string
	clear(l.changed)
	for _, path := range paths {
		_, wasRead := known[path]
		if z, isCached := l.Get(path); isCached && !wasRead && !l.mayBeStale(path) {
			known[path] = z
			continue
		}

		l.changed[path] = true
		if !wasRead {
			unknown = append(unknown, path)
		}
	}

	later, err := l.appendReads(ctx, nil, unknown, false)
	if err != nil {
		return listRead{}, err
	}

	read := listRead{listed: len(paths), isExact: true}
	for _, s := range later {
		switch {
		case s.isMissing():
			read.isExact = false
		case s.Err != nil:
			return listRead{}, &ops.Error{Op: "watch", Path: s.path, Err: s.Err}
		default:
			read.isExact = read.isExact && s.Stat.Mzxid <= cut.Zxid
			known[s.path] = Znode{s.path, s.Stat, bytes.Clone(s.Data)}
		}
	}

	for _, path := range paths {
		if z, ok := known[path]; ok {
			read.list = append(read.list, z)
		}
	}
	return read, nil
}

// readListing lists the parent. If the servers can, they read the recently changed children in the same request.
func (l *lister) readListing(ctx context.Context) (catchup.Cut[ops.Visit], error) {
	parent := []string{l.parent}
	if l.tail.Stays() && len(l.changed) > 0 {
		cut, err := catchup.Of[ops.Visit](l.tail).Peek(ctx, slices.Sorted(maps.Keys(l.changed)), parent)
		if err == nil || errors.Is(err, ops.ErrMissed) {
			return cut, err
		}
	}

	// This also serves if the request above was too large or was throttled.
	before := l.conn.Seen()
	found, err := l.tail.Read(ctx, parent, ops.Want{Stat: true, Children: true})
	if err != nil {
		return catchup.Cut[ops.Visit]{}, err
	}

	// The listing's own zxid is unknown. A lower one only makes a later read count as inexact.
	zxid := max(before, found[0].Stat.Pzxid)
	return catchup.Cut[ops.Visit]{Zxid: zxid, Lists: []*ops.Visit{{Path: l.parent, Found: found[0]}}}, nil
}

// mayBeStale reports whether the znode at path may have changed since it was cached.
func (w *Watcher) mayBeStale(path string) bool {
	return w.deferred != nil || w.tail.Pending(path) != ops.Notice{Path: path}
}
