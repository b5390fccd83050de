package localcluster

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/ops"
)

// awaitReady waits until the given servers are serving requests and a test write is visible on all of them.
func (s *supervisor) awaitReady(ctx context.Context, nodes []*node) error {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	err := s.forEachNode(nodes, func(n *node) error {
		return s.awaitSrvrAnswer(ctx, n, func(a srvrAnswer) bool { return a.mode != "" && s.isOwnServer(ctx, n) })
	})
	if err != nil {
		return err
	}

	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.clientAddr)
	}
	allRunning := func() bool { return !slices.ContainsFunc(nodes, func(n *node) bool { return !s.isRunning(n) }) }
	if err := awaitCommit(ctx, addrs, allRunning); err != nil {
		return s.startupError(nodes, err)
	}
	return nil
}

// awaitCommit retries [checkReplication] for as long as the servers are running, because an election can
// interrupt it. Each attempt creates a different znode.
func awaitCommit(ctx context.Context, addrs []string, allRunning func() bool) error {
	retryable := func(err error) bool {
		interrupted := ops.Transient(err) || errors.Is(err, ops.ErrOutcomeUnknown) || errors.Is(err, ops.ErrSessionExpired) ||
			errors.Is(err, ops.ErrNoServer) || errors.Is(err, ops.ErrNoQuorum)
		return interrupted && allRunning()
	}
	return ops.Retry(ctx, retryable, func() error { return checkReplication(ctx, addrs) })
}

// isOwnServer reports whether the server at n's address is the process that was started for n. If an
// unrelated ZooKeeper server holds the port, it answers the probes during the second or so before our server
// fails to bind and exits.
func (s *supervisor) isOwnServer(ctx context.Context, n *node) bool {
	if s.engine.inheritsSockets() {
		return true
	}
	conf, err := sendFourLetterWord(ctx, n.clientAddr, "conf")
	return err == nil && strings.Contains(conf, "dataDir="+filepath.Join(n.dir, "data"))
}

// startupError returns a StartError for the first server that has exited. If all are running, it attributes
// err to the first server.
func (s *supervisor) startupError(nodes []*node, err error) error {
	for _, n := range nodes {
		if !s.isRunning(n) {
			return &StartError{n.id, fmt.Sprintf("the process exited (%v)", n.proc.cmd.ProcessState), tailLog(logFile(s.Dir, n.id), 10)}
		}
	}
	return &StartError{nodes[0].id, err.Error(), tailLog(logFile(s.Dir, nodes[0].id), 10)}
}

// awaitSrvrAnswer polls the server with srvr until wanted accepts the reply. It fails if the process exits.
func (s *supervisor) awaitSrvrAnswer(ctx context.Context, n *node, wanted func(srvrAnswer) bool) error {
	err := pollUntil(ctx, func() (bool, error) {
		if !s.isRunning(n) {
			return false, s.startupError([]*node{n}, errNotReady)
		}
		a, err := querySrvr(ctx, n.clientAddr)
		return err == nil && wanted(a), nil
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return &StartError{n.id, fmt.Sprintf("not ready after %v", operationTimeout), tailLog(logFile(s.Dir, n.id), 10)}
	}
	return err
}

// forEachNode calls f concurrently for all nodes and returns the error of the first failed node.
func (s *supervisor) forEachNode(nodes []*node, f func(*node) error) error {
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		wg.Go(func() { errs[i] = f(n) })
	}
	wg.Wait()

	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// status returns the state of the cluster. It queries every running server for its role.
func (s *supervisor) status(ctx context.Context) *Status {
	st := &Status{Name: s.State.Name, Engine: s.State.Engine, Up: true, Dir: s.Dir, Listen: s.State.Listen}
	host := s.State.announcedHost()
	if s.State.TLS {
		st.TLSDir = tlsDir(s.Dir)
	}

	s.mu.Lock()
	nodes := append([]*node{}, s.nodes...)
	st.Nodes = make([]NodeStatus, len(nodes))
	for i, n := range nodes {
		st.Servers = append(st.Servers, address(host, n.port))
		if n.securePort != 0 {
			st.Secure = append(st.Secure, address(host, n.securePort))
		}
		st.Nodes[i] = NodeStatus{ID: n.id, Address: st.Servers[i], State: n.state}
		if n.proc != nil && (n.state == "running" || n.state == "paused") {
			st.Nodes[i].PID = n.proc.pid
		}
		links := s.faults.forNode(n.id)
		st.Nodes[i].CutTo, st.Nodes[i].CutFrom = links.cutTo, links.cutFrom
		st.Nodes[i].DelayTo, st.Nodes[i].Delay = links.delayedPeers(), links.longestDelay()
	}
	s.mu.Unlock()

	var wg sync.WaitGroup
	for i := range st.Nodes {
		n := &st.Nodes[i]
		if n.State != "running" {
			continue
		}

		wg.Go(func() {
			a, err := querySrvr(ctx, nodes[i].clientAddr)
			switch {
			case err != nil:
				n.State = "unreachable"
			case a.mode == "":
				n.State = "waiting"
			default:
				n.State = a.mode
				n.Version = a.version
				n.Zxid = a.zxid
			}
		})
	}
	wg.Wait()

	return st
}
