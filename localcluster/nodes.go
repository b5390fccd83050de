package localcluster

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
)

// maxBindAttempts limits how often startAll tries a new set of ports. If a server binds its own ports,
// another program can take a port between the supervisor's choosing it and the server's binding it.
const maxBindAttempts = 3

// startAll starts every server for the first time and returns when they are ready.
func (s *supervisor) startAll(ctx context.Context) error {
	wanted := s.State.Ports
	for attempt := 1; ; attempt++ {
		err := s.tryStartAll(ctx)
		bad, ok := errors.AsType[*StartError](err)
		if !ok || wanted != nil || attempt == maxBindAttempts || !slices.ContainsFunc(bad.Log, isPortInUseMessage) {
			return err
		}
		for _, n := range s.nodes {
			s.stopNode(n, "killed")
			s.releasePorts(n)
		}
		s.State.Ports = nil
	}
}

// isPortInUseMessage reports whether a log line from Java or an embedded server is a port conflict error.
func isPortInUseMessage(line string) bool {
	return strings.Contains(line, "Address already in use") || strings.Contains(line, ErrPortInUse.Error())
}

// tryStartAll chooses ports, starts every server and waits until all are ready.
func (s *supervisor) tryStartAll(ctx context.Context) error {
	ports, err := reserveBlock(slices.Concat(s.Avoid, s.State.Ports, s.State.SecurePorts)...)
	if err != nil {
		return err
	}
	s.portReservations = append(s.portReservations, ports.reservation)

	clients, err := s.bindClientPorts(ports)
	if err != nil {
		return err
	}
	defer closeAll(clients)

	peerListeners, err := ports.listen(loopback, 2*s.State.Size)
	if err != nil {
		return err
	}
	defer closeAll(peerListeners)

	secure, err := s.bindSecure(ports)
	if err != nil {
		return err
	}
	defer closeAll(secure)

	s.State.Ports = portsOf(clients)
	s.mu.Lock()
	s.nodes = s.configureMembers(peerListeners)
	s.mu.Unlock()

	// An engine that does not inherit the sockets binds the ports itself.
	if !s.engine.inheritsSockets() {
		closeAll(clients)
		closeAll(peerListeners)
		closeAll(secure)
		clients = nil
		peerListeners = nil
		secure = nil
	}

	for i, n := range s.nodes {
		if err := os.MkdirAll(n.dir, 0o700); err != nil {
			return err
		}
		if err := s.engine.prepare(n.nodeConfig); err != nil {
			return err
		}

		var listeners []net.Listener
		if clients != nil {
			listeners = []net.Listener{clients[i], peerListeners[i]}
		}
		if secure != nil {
			listeners = append(listeners, secure[i])
		}
		if err := s.launchNode(n, listeners); err != nil {
			return err
		}
	}

	closeAll(clients) // the servers have inherited their own copies of the sockets
	closeAll(peerListeners)
	closeAll(secure)
	return s.awaitReady(ctx, s.nodes)
}

// bindSecure binds the TLS ports, if the cluster has TLS.
func (s *supervisor) bindSecure(ports *portBlock) (all []net.Listener, err error) {
	if !s.State.TLS {
		return nil, nil
	}

	if err := ensureCertificates(tlsDir(s.Dir), s.State.reachableHosts()); err != nil {
		return nil, err
	}

	if s.State.SecurePorts != nil {
		return rebind(s.State.bindHost(), s.State.SecurePorts)
	}
	if all, err = ports.listen(s.State.bindHost(), s.State.Size); err == nil {
		s.State.SecurePorts = portsOf(all)
	}
	return all, err
}

// configureMembers returns a configured node for each server. peerListeners holds the quorum ports followed
// by the election ports. Unlike client ports, they are not stored in cluster.json, and are chosen again
// whenever the cluster starts.
func (s *supervisor) configureMembers(peerListeners []net.Listener) []*node {
	var peers []peer
	for i := range s.State.Size {
		p := peer{ID: i + 1, Addr: peerListeners[i].Addr().String(), Election: peerListeners[s.State.Size+i].Addr().String()}
		// Do not publish 0.0.0.0 in /zookeeper/config. Apache Curator would replace it with the quorum host,
		// 127.0.0.1, which inside a container refers to the container itself.
		if !s.State.bindsAllAddresses() {
			p.Client = address(s.State.bindHost(), s.State.Ports[i])
		}
		peers = append(peers, p)
	}

	var all []*node
	for i, port := range s.State.Ports {
		secure := 0
		if s.State.TLS {
			secure = s.State.SecurePorts[i]
		}
		all = append(all, &node{
			state:             "stopped",
			id:                i + 1,
			dir:               nodeDir(s.Dir, i+1),
			peers:             peers,
			secret:            s.secret,
			distDir:           s.State.Dist,
			host:              s.State.bindHost(),
			port:              port,
			clientAddr:        address(s.State.localHost(), port),
			seeded:            s.State.Seeded,
			skipACL:           s.State.SkipACL,
			containerInterval: s.State.ContainerInterval,
			tick:              s.State.Tick,
			superDigest:       s.State.SuperDigest,
			securePort:        secure,
			tlsDir:            tlsDir(s.Dir),
			noSync:            s.NoSync,
		})
	}
	return all
}

// launchNode starts one server. It passes the sockets to engines that inherit them.
func (s *supervisor) launchNode(n *node, listeners []net.Listener) error {
	var files []*os.File
	for _, l := range listeners {
		f, err := listenerFile(l)
		if err != nil {
			return err
		}
		defer f.Close() // the process has inherited it
		files = append(files, f)
	}

	control, answers, err := s.newInstructionClient()
	if err != nil {
		return err
	}
	if answers != nil {
		defer answers.Close() // the process has inherited it
		files = slices.Insert(files, min(replyFD-clientFD, len(files)), answers)
	}

	s.mu.Lock()
	m := n.nodeConfig
	m.faults = s.faults.forNode(n.id).serverLinks()
	s.mu.Unlock()
	cmd, input, err := s.engine.command(m, files)
	if err != nil {
		return err
	}

	p, err := s.starter.start(cmd, input, logFile(s.Dir, n.id), func() { s.reservePorts(n) })
	if err != nil {
		return &StartError{Node: n.id, Reason: err.Error()}
	}
	if control != nil {
		control.out, p.control = p.stdin, control
	}

	s.mu.Lock()
	n.proc, n.state = p, "running"
	s.mu.Unlock()
	s.logEvent("start", n, "")

	s.wg.Go(func() { // returns when the process exits
		<-p.done
		s.mu.Lock()
		unexpected := n.proc == p && (n.state == "running" || n.state == "paused")
		if unexpected {
			n.state = "dead"
		}
		s.mu.Unlock()
		s.logEvent("exit", n, p.cmd.ProcessState.String())
		if unexpected {
			s.logf("server %d exited unexpectedly: %v", n.id, p.cmd.ProcessState)
		}
	})
	return nil
}

// reservePorts reserves the ports of a stopped server.
func (s *supervisor) reservePorts(n *node) {
	var reserved []io.Closer
	for _, addr := range n.addresses() {
		port, err := reservePort(addr)
		if err != nil {
			s.logf("server %d: cannot reserve the port of %s while it is down: %v", n.id, addr, err)
			continue
		}
		reserved = append(reserved, port)
	}

	s.mu.Lock()
	n.reservedPorts = append(n.reservedPorts, reserved...)
	s.mu.Unlock()
}

// releasePorts releases the ports that reservePorts reserved for n.
func (s *supervisor) releasePorts(n *node) {
	s.mu.Lock()
	reserved := n.reservedPorts
	n.reservedPorts = nil
	s.mu.Unlock()
	for _, port := range reserved {
		_ = port.Close() // the socket carried no data
	}
}

// addresses returns the addresses on which the server listens.
func (n *node) addresses() []string {
	mine := n.peers[n.id-1]
	all := []string{address(n.host, n.port), mine.Addr, mine.Election}
	if n.securePort != 0 {
		all = append(all, address(n.host, n.securePort))
	}
	return all
}

// stopNode stops a server, waits for it to exit, and records state as the reason. The shutdown is graceful
// unless state is "killed".
func (s *supervisor) stopNode(n *node, state string) {
	s.mu.Lock()
	p := n.proc
	if p == nil || p.hasExited() {
		s.mu.Unlock()
		return
	}
	n.state = state
	s.mu.Unlock()

	if state == "killed" {
		p.kill()
	} else {
		p.stop(stopTimeout)
	}
}

// isRunning reports whether the server's process exists.
func (s *supervisor) isRunning(n *node) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return n.proc != nil && !n.proc.hasExited()
}
