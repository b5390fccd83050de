package repl

import (
	"bytes"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

const (
	// listTimeout bounds the time that a list of children may take.
	listTimeout = 10 * time.Second
	// listIdle is how long the watches last after the last key that needed one.
	listIdle = time.Minute
	// maxLists is the largest number of watches.
	maxLists = 64
)

// znodeLists are the children of the znodes that completion needs. Each list comes with a watch,
// which drops it when it changes. They have a session of their own: its end drops all the watches.
type znodeLists struct {
	screen screen
	idle   time.Duration

	mu      sync.Mutex
	chosen  cli.Ensemble
	secrets map[string][]byte // those with which the session was opened
	session *listSession      // nil until one is needed
	lists   map[string]*znodeList
	last    *znodeList // the most recently requested list
	about   descriptions
	timer   *time.Timer // ends the session when it is idle
	wg      sync.WaitGroup
}

// screen is a shell with suggestions on its screen.
type screen interface {
	Renew() // the suggestions have changed
	Hide()  // the suggestions are no longer watched
}

// znodeList is the children of one znode.
type znodeList struct {
	known chan struct{} // closed when the rest is set
	names []string      // sorted
	err   error
}

// listSession is the session for completion, which may still be connecting.
type listSession struct {
	ctx    context.Context // ends with it
	cancel context.CancelFunc
	open   chan struct{} // closed when conn or err is set
	conn   *ops.Conn
	err    error
}

func newZnodeLists(s screen) *znodeLists { return &znodeLists{screen: s, idle: listIdle} }

// children returns the sorted names below a znode. If a server has to be asked, it tells the shell
// not to wait.
func (z *znodeLists) children(ctx context.Context, a *cli.App, path string) ([]string, error) {
	l, err := z.list(a, path)
	if err != nil {
		return nil, err
	}
	select {
	case <-l.known:
		return l.names, l.err
	default:
		shell.Later(ctx)
	}
	select {
	case <-l.known:
		return l.names, l.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// list returns the list of a znode, which may still be on its way.
func (z *znodeLists) list(a *cli.App, path string) (*znodeList, error) {
	chosen, err := a.ChosenEnsemble()
	if err != nil {
		return nil, err
	}
	z.mu.Lock()
	defer z.mu.Unlock()
	secrets := a.Shell.TypedSecrets()
	if chosen != z.chosen || !maps.EqualFunc(secrets, z.secrets, bytes.Equal) || (z.lists[path] == nil && len(z.lists) >= maxLists) {
		z.drop()
		z.chosen, z.secrets = chosen, secrets
	}
	l := z.lists[path]
	if l == nil {
		l = &znodeList{known: make(chan struct{})}
		if z.lists == nil {
			z.lists = make(map[string]*znodeList)
		}
		z.lists[path] = l
		s := z.connect(a)
		z.wg.Go(func() { z.follow(s, path, l) }) // ends with the list
	}
	z.last = l
	if z.timer == nil {
		z.timer = time.AfterFunc(z.idle, z.end)
	} else {
		z.timer.Reset(z.idle)
	}
	return l, nil
}

// connect returns the session, which may still be opening. The caller holds mu.
func (z *znodeLists) connect(a *cli.App) *listSession {
	if z.session != nil {
		return z.session
	}
	s := &listSession{open: make(chan struct{})}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	z.session = s
	own := *a        // the line that is completed ends before the session does
	z.wg.Go(func() { // ends when the session does
		s.conn, s.err = own.Keep(s.ctx, false).Open(s.ctx)
		close(s.open)
		if s.err == nil {
			select {
			case <-s.ctx.Done():
			case <-s.conn.Lost():
			}
			_ = s.conn.Close() // it has no ephemeral znodes
		}
		z.mu.Lock()
		defer z.mu.Unlock()
		if z.session == s {
			z.drop()
		}
	})
	return s
}

// follow reads a list, and forgets it when it changes.
func (z *znodeLists) follow(s *listSession, path string, l *znodeList) {
	<-s.open // the dial has its own timeout, and ends with the session
	ctx, cancel := context.WithCancelCause(s.ctx)
	defer cancel(nil)
	// The timeout is for the read alone: a deadline on ctx would also end the watch.
	timeout := time.AfterFunc(listTimeout, func() { cancel(context.DeadlineExceeded) })
	list, err := s.read(ctx, path)
	timeout.Stop()
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	l.names = list.Names
	l.err = err
	close(l.known)
	if err == nil {
		select {
		case <-list.Stale():
		case <-ctx.Done():
		}
	}
	z.mu.Lock()
	if z.lists[path] == l {
		delete(z.lists, path)
	}
	shown := z.last == l
	z.mu.Unlock()
	if err == nil && shown && await.Pause(s.ctx, list.Rest()) {
		z.screen.Renew()
	}
}

// read returns a watched list. It includes earlier writes of other clients, whichever server answers.
func (s *listSession) read(ctx context.Context, path string) (children.List, error) {
	if s.err != nil {
		return children.List{}, s.err
	}
	if err := s.conn.Sync(ctx, path); err != nil {
		return children.List{}, err
	}
	return children.Watch(ctx, s.conn, path)
}

// drop ends the session and forgets the lists. The caller holds mu.
func (z *znodeLists) drop() {
	if z.session != nil {
		z.session.cancel()
	}
	z.session = nil
	z.lists = nil
	z.about = descriptions{}
}

// renew reads again what the screen needs, after an outage. A read that has waited through it may be about to give up.
func (z *znodeLists) renew() {
	z.mu.Lock()
	z.drop()
	z.mu.Unlock()
	z.screen.Renew()
}

// end drops everything. What is needed later is read again.
func (z *znodeLists) end() {
	z.mu.Lock()
	z.drop()
	z.mu.Unlock()
	z.screen.Hide()
}

// close ends everything and waits.
func (z *znodeLists) close() {
	z.mu.Lock()
	if z.timer != nil {
		z.timer.Stop()
	}
	z.drop()
	z.mu.Unlock()
	z.wg.Wait()
}
