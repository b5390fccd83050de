package repl

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const (
	// descriptionTTL is the age after which the next key press refetches a description.
	descriptionTTL = 2 * time.Second
	// maxPipelined is the number of znodes up to which readStats sends extra requests to save a round trip.
	maxPipelined = 50
	// maxDescriptions limits the cached descriptions.
	maxDescriptions = 10000
)

// descriptions caches the size and child count shown next to each suggestion. Entries expire instead of being
// watched, because a watch per znode would cost too much.
type descriptions struct {
	byPath   map[string]description // by path
	fetching bool
}

type description struct {
	text        string
	hasChildren bool // the znode has children
	ephemeral   bool
	fetchedAt   time.Time
}

func (d description) isLeaf() bool { return d.text != "" && !d.hasChildren }

// describe returns the cached descriptions of the znodes that pathOf returns for names. Missing or stale ones are
// fetched in the background, and the menu is redrawn when they arrive.
func (cc *childCache) describe(names []string, pathOf func(name string) string) []description {
	cc.mu.Lock()
	defer cc.mu.Unlock()

	var old []string
	all := make([]description, 0, len(names))
	for _, name := range names {
		path := pathOf(name)
		d := cc.descriptions.byPath[path]
		all = append(all, d)
		if time.Since(d.fetchedAt) > descriptionTTL {
			old = append(old, path)
		}
	}

	if s := cc.session; len(old) > 0 && !cc.descriptions.fetching && s != nil {
		cc.descriptions.fetching = true
		cache := cc.descriptions
		// The goroutine exits on the reply, after listTimeout, or when the session is closed.
		cc.wg.Go(func() { cc.fetchDescriptions(s, cache, old) })
	}
	return all
}

// fetchDescriptions reads descriptions and redraws the suggestions.
func (cc *childCache) fetchDescriptions(s *listSession, cache *descriptions, paths []string) {
	var found []ops.Found
	<-s.dialDone // does not block: the session has returned a list
	if s.err == nil {
		ctx, cancel := context.WithTimeout(s.ctx, listTimeout)
		defer cancel()
		found, _ = readStats(ctx, s.conn, paths) // on error, show the names without descriptions
	}
	if cc.cacheDescriptions(cache, paths, found) {
		cc.view.Renew()
	}
}

// readStats reads Stats whose child counts exclude placeholder znodes. HidePlaceholders looks for those in a second
// round trip, which would delay Tab.
func readStats(ctx context.Context, conn *ops.Conn, paths []string) ([]ops.Found, error) {
	if len(paths) > maxPipelined {
		return conn.ReadAll(ctx, paths, ops.Want{Stat: true, HidePlaceholders: true})
	}

	all := slices.Clone(paths)
	for _, path := range paths {
		all = append(all, ops.Join(path, recipelayout.Placeholder))
	}
	found, err := conn.ReadAll(ctx, all, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}

	for i, placeholder := range found[len(paths):] {
		if placeholder.Err == nil && placeholder.Stat.Czxid <= found[i].Stat.Pzxid { // a newer one is not in the count
			found[i].Stat.NumChildren--
		}
	}
	return found[:len(paths)], nil
}

// cacheDescriptions stores the fetched descriptions and reports whether the suggestions must be computed again.
func (cc *childCache) cacheDescriptions(cache *descriptions, paths []string, found []ops.Found) bool {
	cc.mu.Lock()
	defer cc.mu.Unlock()

	if cc.descriptions != cache { // the cache was cleared, and Tab may be waiting for another fetch
		return true
	}

	if cc.descriptions.byPath == nil || len(cc.descriptions.byPath) > maxDescriptions {
		cc.descriptions.byPath = make(map[string]description)
	}
	cc.descriptions.fetching = false
	for i, f := range found {
		cc.descriptions.byPath[paths[i]] = newDescription(f)
	}
	return len(found) > 0
}

func newDescription(f ops.Found) description {
	d := description{fetchedAt: time.Now()}
	if f.Err != nil {
		return d
	}

	d.text, d.hasChildren = render.Size(f.Stat.DataLength).Text(true), f.Stat.NumChildren > 0
	d.ephemeral = f.Stat.EphemeralOwner != 0
	switch n := f.Stat.NumChildren; {
	case n == 1:
		d.text += ", 1 child"
	case n > 0:
		d.text += fmt.Sprintf(", %d children", n)
	}
	return d
}
