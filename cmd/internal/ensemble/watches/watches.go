// Package watches tracks a shell's watches, which print changes while later commands run. It covers both the
// one-shot watches set with -w and background jobs that watch continuously.
package watches

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops"
)

// Kind is the type of a watch.
type Kind int

// The kinds of watches.
const (
	Data       Kind = iota // one-shot: data change or deletion
	Existence              // one-shot: creation, data change or deletion
	Children               // one-shot: child change or deletion
	Persistent             // all changes of a znode
	Recursive              // all changes of a subtree
)

// Key identifies a watch.
type Key struct {
	Ensemble target.Ensemble // the shell's ensemble when the watch was set
	Path     string
	Kind     Kind
}

// On returns a copy of k with its ensemble set to e.
func (k Key) On(e target.Ensemble) Key {
	k.Ensemble = e
	return k
}

// ErrInBackground is returned when a background job runs a command that needs the shell's own state.
var ErrInBackground = &failure.UsageError{Reason: "this command needs the shell's own session and cannot run in the background", Hint: "leave out the &"}

// Set holds the watches of one shell. Only the goroutine that runs the shell's commands calls its methods.
type Set struct {
	Out      io.Writer // receives events, one line per write
	Terminal bool
	Notice   func(string)
	Muted    atomic.Bool // discard events instead of printing them

	// AwaitLast waits for the background watch started by the last command to finish, and returns its exit
	// code. It is nil if the last command started none.
	AwaitLast func(context.Context) int

	mu    sync.Mutex // guards byKey; a watch removes itself when it finishes
	byKey map[Key][]*watch
}

type watch struct {
	cancel context.CancelFunc
	done   chan struct{}

	czxid          int64      // the znode's czxid, for one-shot watches
	reportDeletion *sync.Once // shared by a znode's watches, since zkCli.sh reports a deletion only once
}

// Add registers a watch that can be stopped with cancel. The watch must call ended when it finishes.
func (s *Set) Add(keys []Key, cancel context.CancelFunc) (ended func()) {
	return s.add(keys, &watch{cancel: cancel})
}

func (s *Set) add(keys []Key, w *watch) (ended func()) {
	w.done = make(chan struct{})

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey == nil {
		s.byKey = map[Key][]*watch{}
	}
	for _, k := range keys {
		s.byKey[k] = append(s.byKey[k], w)
	}

	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, k := range keys {
			s.byKey[k] = slices.DeleteFunc(s.byKey[k], func(other *watch) bool { return other == w })
			if len(s.byKey[k]) == 0 {
				delete(s.byKey, k)
			}
		}
		close(w.done)
	}
}

// Remove cancels the matching watches, waits for them, and reports whether there were any. Events that they
// already received are still printed.
func (s *Set) Remove(match func(Key) bool) bool {
	if s == nil {
		return false
	}

	var chosen []*watch
	s.mu.Lock()
	for k, some := range s.byKey {
		if match(k) {
			chosen = append(chosen, some...)
		}
	}
	s.mu.Unlock()

	cancelAndWait(chosen)
	return len(chosen) > 0
}

func cancelAndWait(all []*watch) {
	for _, w := range all {
		w.cancel()
	}
	for _, w := range all {
		<-w.done
	}
}

// Once sets a one-shot watch that prints its event in the given output format. As in ZooKeeper, setting the
// same watch twice yields one event. ctx applies only to the request that sets the watch. If release is not
// nil, it is called when the watch finishes or cannot be set.
func (s *Set) Once(ctx context.Context, conn *ops.Conn, k Key, format string, release func()) error {
	if release == nil {
		release = func() {}
	}
	if s == nil {
		release()
		return ErrInBackground
	}

	// The watch outlives ctx, which can cancel only the request that sets it.
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	detach := context.AfterFunc(ctx, cancel)
	stat, events, err := setWatch(lasting, conn, k)
	if !detach() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		cancel()
		release()
		return err
	}

	if k.Kind == Existence {
		k.Kind = Data // the server keeps both kinds in one watch table
	}

	s.mu.Lock()
	earlier := slices.Clone(s.byKey[k])
	w := &watch{cancel: cancel, czxid: stat.Czxid, reportDeletion: new(sync.Once)}
	for _, other := range slices.Concat(s.byKey[Key{k.Ensemble, k.Path, Data}], s.byKey[Key{k.Ensemble, k.Path, Children}]) {
		if other.reportDeletion != nil && other.czxid == w.czxid {
			w.reportDeletion = other.reportDeletion
		}
	}
	s.mu.Unlock()

	cancelAndWait(earlier)
	ended := s.add([]Key{k}, w)

	go func() { // exits on the first event; cancellation also delivers one
		defer ended()
		defer release()
		defer cancel()
		switch e := <-events; {
		case e.Type == "deleted":
			w.reportDeletion.Do(func() { s.print(e, format) })
		case e.Err == nil:
			s.print(e, format)
		case !errors.Is(e.Err, context.Canceled):
			s.Notice(fmt.Sprintf("the watch of %s has ended: %v", k.Path, e.Err))
		}
	}()
	return nil
}

func setWatch(ctx context.Context, conn *ops.Conn, k Key) (stat ops.Stat, events <-chan ops.Event, err error) {
	switch k.Kind {
	case Children:
		_, stat, events, err = conn.ChildrenW(ctx, k.Path)
	case Existence:
		stat, _, events, err = conn.ExistsW(ctx, k.Path)
	default:
		_, stat, events, err = conn.GetW(ctx, k.Path)
	}
	return stat, events, err
}

// eventJSON is the JSON and YAML form of a watch event.
type eventJSON struct {
	Event string `json:"event"`
	Path  string `json:"path"`
}

func (s *Set) print(e ops.Event, format string) {
	var line bytes.Buffer
	_ = render.Printer{Out: &line, Format: format, Terminal: s.Terminal}.Print(render.Text{Text: e.Type + " " + e.Path, Value: eventJSON{e.Type, e.Path}})
	_, _ = s.UnlessMuted(s.Out).Write(line.Bytes()) // if stdout is closed, the next command notices
}

// UnlessMuted returns a writer that passes its bytes to out, unless the set is muted.
func (s *Set) UnlessMuted(out io.Writer) io.Writer { return muteWriter{out, &s.Muted} }

type muteWriter struct {
	out   io.Writer
	muted *atomic.Bool
}

func (m muteWriter) Write(b []byte) (int, error) {
	if m.muted.Load() {
		return len(b), nil
	}
	return m.out.Write(b)
}
