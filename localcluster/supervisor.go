package localcluster

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// operationTimeout limits the wait for servers to become ready. It is generous because a JVM that normally
// starts in a second takes many times longer on a busy machine.
const operationTimeout = 90 * time.Second

// stopTimeout is the grace period before a stopping server is killed.
const stopTimeout = 10 * time.Second

// dirCheckInterval is the interval at which a supervisor checks that its directory exists.
const dirCheckInterval = time.Second

// supervisorInput is the supervisor's configuration, sent as JSON on its stdin by the process that starts it
// (the owner). EOF on stdin shuts down a temporary cluster. It shuts down other clusters only while they are
// starting or being seeded.
type supervisorInput struct {
	Dir       string       `json:"dir"` // "" for a temporary cluster, which gets its own directory
	State     clusterState `json:"state"`
	Fresh     bool         `json:"fresh"` // the cluster does not exist yet
	Temporary bool         `json:"temporary"`

	// NoSync is not part of State, so that a cluster restarted by Up always syncs.
	NoSync bool `json:"no_sync,omitempty"`

	Avoid []int `json:"avoid"` // ports of other clusters, which may be stopped
}

// supervisorReport is the result of startup, written to stdout, or the reply to a control request.
type supervisorReport struct {
	Status *Status    `json:"status,omitempty"`
	Fault  *wireError `json:"fault,omitempty"`
}

// supervisor runs the servers of one cluster.
type supervisor struct {
	supervisorInput
	engine             engine
	secret             []byte
	lock               *flock.Flock
	log                *os.File
	eventLog           *os.File
	control            net.Listener
	starter            *processStarter
	portReservations   []net.Listener // listeners that reserve port blocks
	wg                 sync.WaitGroup // the goroutines that wait for processes
	operationSemaphore chan struct{}  // semaphore that serializes operations
	shutdownDone       chan struct{}  // closed by the request that shuts the cluster down
	awaitingSeed       atomic.Bool    // Spec.Seed has not finished, so cluster.json has not been written yet

	mu     sync.Mutex
	nodes  []*node
	faults linkFaults // current link faults; copy-on-write
}

// node is one server and its state.
type node struct {
	nodeConfig
	state         string // "running", "paused", "stopped", "killed", or "dead" after an unexpected exit
	lastSelector  string // the selector that last matched this server; guarded by operationSemaphore
	proc          *process
	reservedPorts []io.Closer // sockets that hold the server's ports while it is stopped
}

// supervisorMain is the entry point of a supervisor process. It returns when the cluster shuts down.
func supervisorMain() int {
	closeInherited()
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	reporter := json.NewEncoder(os.Stdout)
	var o supervisorInput
	dec := json.NewDecoder(os.Stdin)
	if err := dec.Decode(&o); err != nil {
		_ = reporter.Encode(supervisorReport{Fault: toWireError(err)}) // fails if the owner has exited
		return 1
	}

	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	var booted atomic.Pointer[supervisor]
	go func() { // waits for the owner to close stdin or exit
		_, _ = io.Copy(io.Discard, io.MultiReader(dec.Buffered(), os.Stdin))
		// A persistent cluster outlives the owner once it has booted and no longer awaits its seed data.
		if s := booted.Load(); s == nil || o.Temporary || s.awaitingSeed.Load() {
			abort(errors.New("the process that started the cluster has exited"))
		}
	}()

	s, status, err := bootSupervisor(ctx, o)
	if err != nil {
		_ = reporter.Encode(supervisorReport{Fault: toWireError(err)}) // fails if the owner has exited
		return 1
	}
	return s.serve(ctx, func() error {
		defer os.Stdout.Close() // send EOF to the owner
		booted.Store(s)
		return reporter.Encode(supervisorReport{Status: status})
	})
}

// bootSupervisor locks the cluster directory, starts the servers and waits until they are ready. On failure
// it stops the servers and, if the cluster is new, removes its files.
func bootSupervisor(ctx context.Context, o supervisorInput) (_ *supervisor, _ *Status, err error) {
	var lock *flock.Flock
	if o.Dir == "" {
		o.Dir, lock, err = createLockedTempDir("")
	} else {
		lock, err = lockDir(o.Dir)
	}
	if err != nil {
		return nil, nil, err
	}

	s := &supervisor{supervisorInput: o, lock: lock, operationSemaphore: make(chan struct{}, 1), shutdownDone: make(chan struct{}), starter: newProcessStarter()}
	if err := checkOwner(o.Dir); err != nil { // another user may have created it
		return nil, nil, errors.Join(err, s.lock.Close())
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.shutdown(o.Fresh))
		}
	}()

	if err := makePrivate(o.Dir); err != nil {
		return nil, nil, err
	}
	if err := s.initialize(); err != nil {
		return nil, nil, err
	}

	if err := s.startAll(ctx); err != nil {
		return nil, nil, err
	}
	if s.control, err = listenControl(s.Dir); err != nil {
		return nil, nil, err
	}

	if o.Fresh && o.State.Seeded && !o.Temporary {
		s.awaitingSeed.Store(true)
	} else if err := s.State.write(s.Dir); err != nil {
		return nil, nil, err
	}
	return s, s.status(ctx), nil
}

// initialize checks that this machine can run the cluster, opens the log files, and loads or creates the
// servers' shared secret. The cluster directory must be locked.
func (s *supervisor) initialize() (err error) {
	if s.engine, err = engineByName(s.State.Engine); err != nil {
		return err
	}
	if err := s.engine.checkInstalled(s.State.Dist); err != nil {
		return err
	}
	if err := s.State.checkListen(); err != nil {
		return err
	}

	if s.Fresh {
		if err := removeIncomplete(s.Dir); err != nil {
			return err
		}
	}

	if s.log, err = openForAppend(filepath.Join(s.Dir, "supervisor.log")); err != nil {
		return err
	}
	_ = debug.SetCrashOutput(s.log, debug.CrashOptions{}) // the supervisor has no standard error
	if s.eventLog, err = openForAppend(filepath.Join(s.Dir, "events.jsonl")); err != nil {
		return err
	}

	file := secretFile(s.Dir)
	s.secret, err = os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		s.secret = make([]byte, 32)
		_, _ = rand.Read(s.secret) // crypto/rand.Read never returns an error
		err = atomicfile.WriteNoFollow(file, s.secret)
	}
	return err
}

func openForAppend(file string) (*os.File, error) {
	return os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// serve handles control requests until the cluster shuts down, and returns the exit code.
func (s *supervisor) serve(ctx context.Context, ready func() error) int {
	go s.acceptRequests(ctx)                 // returns when the listener is closed
	defer func() { _ = s.control.Close() }() // it may already be closed

	if err := ready(); err != nil {
		s.logf("cannot report readiness to the caller: %v", err)
		return s.shutdownForExit(s.Fresh)
	}

	ticker := time.NewTicker(dirCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-s.shutdownDone:
			return 0
		case <-ctx.Done():
			s.logf("shutting down: %v", context.Cause(ctx))
			return s.shutdownForExit(s.Temporary || s.awaitingSeed.Load())
		case <-ticker.C:
			if !isCurrentLock(s.lock, s.Dir) {
				// The directory and its control socket have been removed, so no command could stop this
				// cluster.
				return s.shutdownForExit(false)
			}
		}
	}
}

// shutdownForExit shuts the cluster down and returns the supervisor's exit code.
func (s *supervisor) shutdownForExit(remove bool) int {
	if err := s.shutdown(remove); err != nil {
		return 1
	}
	return 0
}

// shutdown stops the servers and releases the lock. With remove, it also deletes the files.
func (s *supervisor) shutdown(remove bool) error {
	select {
	case s.operationSemaphore <- struct{}{}: // wait for the current operation to finish
	case <-s.shutdownDone: // another request has already shut the cluster down
		return nil
	}

	s.mu.Lock()
	all := append([]*node{}, s.nodes...)
	s.mu.Unlock()

	var wg sync.WaitGroup
	for _, n := range all {
		if remove {
			wg.Go(func() { s.stopNode(n, "killed") })
		} else {
			wg.Go(func() { s.stopNode(n, "stopped") })
		}
	}
	wg.Wait()
	s.wg.Wait()

	for _, n := range all {
		s.releasePorts(n)
	}
	closeAll(s.portReservations)

	var err error
	if s.control != nil {
		_ = s.control.Close()             // it may already be closed
		if isCurrentLock(s.lock, s.Dir) { // otherwise the directory was removed, or now belongs to a new cluster
			err = removeControl(s.Dir)
		}
	}

	if !remove {
		return errors.Join(err, s.lock.Close())
	}
	_ = debug.SetCrashOutput(nil, debug.CrashOptions{}) // Windows cannot delete an open file
	_, _ = s.log.Close(), s.eventLog.Close()
	return errors.Join(err, removeLocked(s.Dir, s.lock))
}

// logEvent appends a server event to events.jsonl.
func (s *supervisor) logEvent(what string, n *node, more string) {
	pid := 0
	s.mu.Lock()
	if (n.proc != nil && !n.proc.hasExited()) || what == "exit" {
		pid = n.proc.pid
	}
	s.mu.Unlock()

	line, _ := json.Marshal(struct { // cannot fail for strings and numbers
		Time  time.Time `json:"time"`
		Event string    `json:"event"`
		Node  int       `json:"node"`
		PID   int       `json:"pid,omitempty"`
		More  string    `json:"detail,omitempty"`
	}{time.Now(), what, n.id, pid, more})
	_, _ = s.eventLog.Write(append(line, '\n')) // a full disk must not stop the cluster
}

func (s *supervisor) logf(format string, args ...any) {
	fmt.Fprintf(s.log, "%s "+format+"\n", append([]any{time.Now().Format("2006-01-02T15:04:05.000")}, args...)...)
}

// bindClientPorts binds the configured client ports. If none are configured, it tries the default ports, unless the
// cluster is temporary, and falls back to the reserved block.
func (s *supervisor) bindClientPorts(ports *portBlock) ([]net.Listener, error) {
	host := s.State.bindHost()
	if s.State.Ports != nil && s.Fresh {
		return listenAll(host, s.State.Ports)
	}
	if s.State.Ports != nil {
		return rebind(host, s.State.Ports)
	}

	if defaultPorts := portRange(defaultClientPort, s.State.Size); !s.Temporary && !portsOverlap(defaultPorts, s.Avoid) {
		if all, err := listenAll(host, defaultPorts); err == nil {
			return all, nil
		}
	}
	return ports.listen(host, s.State.Size)
}

// tailLog returns the last lines of a server's log, without the lines of Java stack traces. It may contain
// terminal escape sequences, which the caller must remove.
func tailLog(file string, lines int) []string {
	const limit = 16 << 10
	f, err := os.Open(file)
	if err != nil {
		return nil
	}
	defer f.Close()

	if info, err := f.Stat(); err == nil && info.Size() > limit {
		_, _ = f.Seek(-limit, io.SeekEnd) // on failure, the file is read from the start
	}
	b, _ := io.ReadAll(io.LimitReader(f, limit)) // after an error, show the part that was read

	all := strings.Split(strings.TrimRight(string(b), "\n"), "\n")
	if all[0] == "" {
		return nil
	}
	all = slices.DeleteFunc(all, func(line string) bool { return strings.HasPrefix(line, "\tat ") })
	return all[max(len(all)-lines, 0):]
}
