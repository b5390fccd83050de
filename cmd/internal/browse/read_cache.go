package browse

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
)

const (
	// refreshInterval is the interval at which visible znodes are read again.
	refreshInterval = time.Second
	// minListInterval is the minimum time between two reads of a znode's child list.
	minListInterval = 100 * time.Millisecond
	// minClientLookupInterval is the minimum time between two requests for the servers' client lists.
	minClientLookupInterval = 10 * time.Second
)

// readCache holds the latest results read from the servers, and the state of the read in flight.
type readCache struct {
	stats          map[string]ops.Found // results for the visible rows, by path
	requestedPaths []string             // the paths that were visible when the last read began
	readStartedAt  time.Time            // start of the read in flight; zero if there is none
	// err is the error of the last read of the visible rows, or a later connection error from listing children.
	err                error
	clients            map[int64]string // client addresses by session ID
	clientsRequestedAt time.Time        // when the servers were last asked for clients
}

// znodeValue holds a znode's data and ACL, with the versions needed to detect changes to them.
type znodeValue struct {
	path     string
	mzxid    int64
	data     []byte
	text     *wrappedText
	aversion int32
	acl      []string // formatted ACL entries, or the reason they could not be read
	err      error
}

// scheduleRefresh reads the visible znodes periodically.
func (p *page) scheduleRefresh() {
	p.window.Do(func(ctx context.Context) func() {
		await.Sleep(ctx, refreshInterval)
		// PromptState may read the context file, so keep it off the UI goroutine.
		state := p.app.Clone().Sessions.PromptState()
		return func() {
			p.state = state
			p.startRead()
			p.scheduleRefresh()
		}
	})
}

// refresh starts a read if the selection or the visible rows have changed.
func (p *page) refresh() {
	if p.value.path != p.selected || !slices.Equal(p.visiblePaths(), p.cache.requestedPaths) {
		p.startRead()
	}
}

func (p *page) visiblePaths() []string {
	var paths []string
	for _, l := range p.visibleRows() {
		paths = append(paths, l.path)
	}
	if !slices.Contains(paths, p.selected) {
		paths = append(paths, p.selected)
	}
	return paths
}

// startRead fetches, in the background, the Stat of the visible znodes and the selected value if that has
// changed. It does nothing if a read is already in flight.
func (p *page) startRead() {
	if !p.cache.readStartedAt.IsZero() {
		return
	}

	paths := p.visiblePaths()
	selected := p.selected
	old := p.value
	p.cache.requestedPaths, p.cache.readStartedAt = paths, time.Now()

	p.window.Do(func(ctx context.Context) func() {
		found, now, err := p.readAll(ctx, paths, selected, old)
		return func() {
			p.cache.readStartedAt, p.cache.err = time.Time{}, err
			if err == nil {
				p.cache.stats = make(map[string]ops.Found, len(paths))
				for i, path := range paths {
					p.cache.stats[path] = found[i]
				}
				p.value = now
				p.refresh() // the view may have changed during the read
			}
			p.lookUpOwner()
		}
	})
}

// readAll fetches the Stat of each path, and the selected znode's data and ACL unless old is still current.
// It runs in the background.
func (p *page) readAll(ctx context.Context, paths []string, selected string, old znodeValue) ([]ops.Found, znodeValue, error) {
	conn, err := p.app.Sessions.Conn(ctx)
	if err != nil {
		return nil, old, err
	}

	found, err := conn.ReadAll(ctx, paths, ops.Want{Stat: true, HidePlaceholders: true})
	if err != nil {
		return nil, old, err
	}

	f := found[slices.Index(paths, selected)]
	if f.Err == nil && old.path == selected && old.mzxid == f.Stat.Mzxid && old.aversion == f.Stat.Aversion && old.err == nil {
		return found, old, nil
	}

	// Use ReadAll, because Get would add the value to the server's response cache.
	values, err := conn.ReadAll(ctx, []string{selected}, ops.Want{Data: true})
	if err != nil {
		return nil, old, err
	}

	f = values[0]
	now := znodeValue{path: selected, mzxid: f.Stat.Mzxid, aversion: f.Stat.Aversion, data: f.Data}
	if f.Err != nil {
		now.err = &ops.Error{Op: "get", Path: selected, Err: f.Err}
	}
	now.text = newWrappedText(render.Styled(f.Data))
	now.acl, err = readACL(ctx, conn, selected)
	return found, now, err
}

func readACL(ctx context.Context, conn *ops.Conn, path string) ([]string, error) {
	acl, _, err := conn.ACL(ctx, path)
	if isZnodeError(err) {
		return []string{"unknown: " + shortError(err)}, nil
	}
	var entries []string
	for _, entry := range acl {
		entries = append(entries, ops.FormatACL(entry))
	}
	return entries, err
}

// isZnodeError reports whether err concerns a single znode rather than the connection.
func isZnodeError(err error) bool {
	var failures ops.Failures
	return err != nil && failures.Add(err) == nil
}

// watchChildren keeps d's child list up to date until d is collapsed or its parent no longer lists it.
func (p *page) watchChildren(d *branch) {
	p.window.Do(func(ctx context.Context) func() {
		var list children.List
		conn, err := p.app.Sessions.Conn(ctx)
		if err == nil {
			list, err = children.Watch(ctx, conn, d.path)
		}
		all := newListing(list.Names)

		return func() {
			if await.IsClosed(d.collapsed) {
				return // collapsed during the read
			}

			switch {
			case err == nil:
				d.err = nil
				d.loaded = true
				d.setChildren(all)
				p.refresh()
			case isZnodeError(err):
				// Keep reading a missing znode too. It may be recreated before its parent is listed again.
				d.err = err
			default:
				p.cache.err = err
			}
			p.rereadOnChange(d, list)
		}
	})
}

// rereadOnChange reads the children of d again after the next change, or a while after a failed read.
func (p *page) rereadOnChange(d *branch, list children.List) {
	p.window.Do(func(ctx context.Context) func() {
		pause := refreshInterval
		if list.Stale() != nil {
			select {
			case <-list.Stale():
				pause = max(minListInterval, list.Cooldown())
			case <-d.collapsed:
				return nil
			case <-ctx.Done():
				return nil
			}
		}

		if !await.Sleep(ctx, pause) {
			return nil
		}
		return func() { p.watchChildren(d) }
	})
}

// lookUpOwner finds the address of the client that owns the selected ephemeral znode.
func (p *page) lookUpOwner() {
	owner := p.cache.stats[p.selected].Stat.EphemeralOwner
	if _, known := p.cache.clients[owner]; owner == 0 || known || time.Since(p.cache.clientsRequestedAt) < minClientLookupInterval {
		return
	}

	p.cache.clientsRequestedAt = time.Now()
	p.window.Do(func(ctx context.Context) func() {
		conn, err := p.app.Sessions.Conn(ctx)
		if err != nil {
			return nil
		}
		clients, err := conn.Clients(ctx, 0)
		if err != nil {
			return nil // the details pane then shows only the session ID
		}
		return func() { p.cache.clients = clients }
	})
}
