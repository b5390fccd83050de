package localcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"
)

// controlRequest is a JSON message sent to the supervisor's control socket. The response is one supervisorReport.
// After a request that shuts the cluster down, the connection stays open until the supervisor exits.
//
// The operations status, down and keep must not change, because an upgrade stops a running supervisor of the last
// release with the new binary.
type controlRequest struct {
	Op     string     `json:"op"` // see supervisor.handle; "keep" is like "down" but keeps the data
	Nodes  []string   `json:"nodes,omitempty"`
	Groups [][]string `json:"groups,omitempty"`  // for partition
	OneWay bool       `json:"one_way,omitempty"` // for isolate and partition

	Session int64         `json:"session,omitempty"` // for expire and disconnect
	Delay   time.Duration `json:"delay,omitempty"`   // for latency
}

// maxRequestSize is the size limit for a control request, in bytes.
const maxRequestSize = 64 << 10

// acceptRequests accepts connections on the control socket until it is closed.
func (s *supervisor) acceptRequests(ctx context.Context) {
	for {
		c, err := s.control.Accept()
		if err != nil {
			return
		}
		go s.serveRequest(ctx, c) // returns after the request, or exits with the supervisor
	}
}

// serveRequest authenticates the caller on c, executes one control request and sends the reply.
func (s *supervisor) serveRequest(ctx context.Context, c net.Conn) {
	_ = c.SetReadDeadline(time.Now().Add(5 * time.Second)) // callers send the request at once
	if err := checkCaller(c); err != nil {
		s.logf("rejected a control request: %v", err)
		_ = c.Close() // other users get no answer
		return
	}

	var r controlRequest
	if err := json.NewDecoder(io.LimitReader(c, maxRequestSize)).Decode(&r); err != nil {
		_ = c.Close() // the caller disconnected or is not zooctl
		return
	}

	err := s.handle(ctx, r)
	rep := supervisorReport{Fault: toWireError(err)}
	if down := r.Op == "down" || r.Op == "keep"; err == nil && !down {
		rep.Status = s.status(ctx)
	} else if down {
		defer close(s.shutdownDone) // the kernel closes c when this process exits
		_ = json.NewEncoder(c).Encode(rep)
		return
	}
	_ = json.NewEncoder(c).Encode(rep) // the caller may have disconnected
	_ = c.Close()
}

// handle executes a control request. All operations except status run one at a time.
func (s *supervisor) handle(ctx context.Context, r controlRequest) error {
	switch r.Op {
	case "status":
		return nil
	case "down":
		return s.shutdown(true)
	case "keep":
		return s.shutdown(false)
	}

	select {
	case s.operationSemaphore <- struct{}{}:
		defer func() { <-s.operationSemaphore }()
	case <-ctx.Done():
		return ErrNotRunning
	}

	switch r.Op {
	case "start":
		return s.start(ctx, r.Nodes)
	case "stop":
		return s.stopNodes(ctx, r.Nodes, "stopped")
	case "kill":
		return s.stopNodes(ctx, r.Nodes, "killed")
	case "restart":
		return s.rollingRestart(ctx, r.Nodes)
	case "expire":
		return s.expire(ctx, r.Session)
	case "disconnect":
		return s.disconnect(ctx, r.Session)
	case "latency":
		return s.setLatency(ctx, r.Nodes, r.Delay)
	case "pause":
		return s.pause(ctx, r.Nodes)
	case "resume":
		return s.resume(ctx, r.Nodes)
	case "isolate":
		return s.isolate(ctx, r.Nodes, r.OneWay)
	case "partition":
		return s.partition(ctx, r.Groups, r.OneWay)
	case "heal":
		return s.heal(ctx)
	case "seeded":
		return s.finishSeeding(ctx)
	}
	return fmt.Errorf("%w: request %q", ErrBadSpec, r.Op)
}

// start implements [Cluster.Start].
func (s *supervisor) start(ctx context.Context, selectors []string) error {
	nodes, err := s.selectIdleNodes(ctx, selectors, func(n *node) bool { return !s.isRunning(n) }, "down")
	if err != nil {
		return err
	}

	for _, n := range nodes {
		if s.isRunning(n) {
			continue
		}
		if err := s.relaunchNode(n); err != nil {
			return err
		}
	}

	return s.awaitRecovery(ctx, nodes)
}

// relaunchNode starts one server on its previous ports.
func (s *supervisor) relaunchNode(n *node) (err error) {
	s.releasePorts(n)
	defer func() {
		if err != nil {
			s.reservePorts(n)
		}
	}()

	if !s.engine.inheritsSockets() {
		return s.launchNode(n, nil)
	}

	addrs := []string{address(n.host, n.port), n.peers[n.id-1].Addr}
	if n.securePort != 0 {
		addrs = append(addrs, address(n.host, n.securePort))
	}

	var bound []net.Listener
	defer func() { closeAll(bound) }()
	for _, addr := range addrs {
		l, err := rebindAddress(addr)
		if err != nil {
			return err
		}
		bound = append(bound, l)
	}

	return s.launchNode(n, bound)
}

// stopNodes stops the selected servers concurrently. state is "stopped" for a graceful shutdown, or "killed".
func (s *supervisor) stopNodes(ctx context.Context, selectors []string, state string) error {
	nodes, err := s.selectNodes(ctx, selectors, s.isRunning)
	if err != nil {
		return err
	}
	return s.forEachNode(nodes, func(n *node) error {
		s.stopNode(n, state)
		return nil
	})
}

// sendControlRequest sends a request to the supervisor of the cluster in dir and waits for the reply. It
// returns ErrNotRunning if no supervisor is running.
func sendControlRequest(ctx context.Context, dir string, r controlRequest) (*Status, error) {
	c, err := dialControl(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }() // a close error cannot affect the reply
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	defer stop()

	if err := json.NewEncoder(c).Encode(r); err != nil {
		return nil, errors.Join(ctx.Err(), fmt.Errorf("%w: the cluster's supervisor process has exited: %w", ErrNotRunning, err))
	}

	var rep supervisorReport
	if err := json.NewDecoder(c).Decode(&rep); err != nil {
		return nil, errors.Join(ctx.Err(), fmt.Errorf("%w: the cluster's supervisor process has exited: %w", ErrNotRunning, err))
	}
	if r.Op == "down" || r.Op == "keep" {
		_, _ = io.Copy(io.Discard, c) // blocks until the supervisor exits
	}
	return rep.Status, rep.Fault.decode()
}

// controlFile returns the path of the supervisor's control socket or, on Windows, of the file that contains
// its address. It is in the cluster directory so that the user's processes can find it from any login
// session.
func controlFile(dir string) string { return filepath.Join(dir, "control") }

func removeControl(dir string) error {
	if err := os.Remove(controlFile(dir)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
