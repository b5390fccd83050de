package doctor

import (
	"errors"
	"net"
	"slices"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/symptom"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// Advice for a failed server. Each text lists the usual causes of one kind of failure.
const (
	startServer hints.Hint = "check the address, and start the server; if it exits again, check its log, its free disk space and its myid file, " +
		"and run `zooctl disk check DATADIR` on its host"
	joinQuorum hints.Hint = "check its log, its free disk space, its myid file, the server.N lines in each zoo.cfg, and the ports between the servers " +
		"(usually 2888 and 3888); `zooctl disk check DATADIR` on its host checks its data"
	waitLonger hints.Hint = "the disks may be slow, or the server may have lost contact with the others; " +
		"add --connect-timeout {limit} to wait longer and time the writes"

	awaitOthers = "it needs the other servers to form a quorum, so repair those first"
	checkFrozen = "check whether its host is up, whether a firewall blocks the port, and whether the process is frozen, " +
		"for example by garbage collection or a stalled disk"
	checkConnectionLimit = "if this host has reached maxClientCnxns, the server still serves other hosts: count this host's connections to it; " +
		"otherwise check the proxy in front of the server"
	checkSettings   = "check the address and port, and whether the server needs other TLS settings or another login"
	checkMembership = "compare its myid file, peerType and server.N lines with the zoo.cfg of the other servers"
)

// showAllMembers replaces showHealth if the connection string may omit the failed member.
const showAllMembers hints.Hint = "`zooctl health --discover` shows each server; start those that are down, and look into the logs of the others"

// Advice for an ensemble that is down.
const (
	restoreMajority = "bring back a majority of the voting servers; the server-trouble findings have advice for each"
	askOtherMembers = "only one address was asked, and other members may still serve: list all of them in --servers"
	reuniteServers  = "check that all addresses belong to one ensemble; a server without server.N lines runs standalone, " +
		"so give all servers the same lines, and each its own myid; back up a stray server before it rejoins"
)

// longerTimeoutFactor scales the connect timeout to one within which even a very slow disk commits a write.
const longerTimeoutFactor = 6

// outageAdvice returns the advice for an ensemble that clients cannot rely on.
func (s *Servers) outageAdvice() string {
	all := s.judged
	allFailWith := func(kind error) bool {
		return !slices.ContainsFunc(all, func(x health.Server) bool { return !errors.Is(x.Err, kind) })
	}

	switch {
	case slices.ContainsFunc(all, func(x health.Server) bool { return x.Err == nil }):
		return reuniteServers
	case len(all) == 1:
		return askOtherMembers
	case allFailWith(symptom.ErrHangsUp):
		return checkConnectionLimit
	case allFailWith(symptom.ErrSlow):
		return s.slowServerAdvice()
	}
	return restoreMajority
}

// troubleAdvice returns the advice for a server-trouble finding, or "" if the rule's own advice fits. subject is a
// server's address, or "" for the ensemble.
func (s *Servers) troubleAdvice(subject string) string {
	advice := s.serverAdvice(subject)
	needsDiscovery := s.discover || s.picture().Unasked() > 0
	if advice == "" && needsDiscovery {
		return showAllMembers.With()
	}
	return advice
}

// serverAdvice returns the advice for the server at address, or "" if no server has that address.
func (s *Servers) serverAdvice(address string) string {
	i := slices.IndexFunc(s.judged, func(x health.Server) bool { return x.Address == address })
	if i < 0 {
		return ""
	}
	x := &s.judged[i]
	_, unresolved := errors.AsType[*net.DNSError](x.Err)

	switch {
	case x.Err == nil:
		return checkMembership
	case x.Unknown(), unresolved, errors.Is(x.Err, ops.ErrNotZooKeeper):
		return checkSettings
	case tcp.IsRefused(x.Err):
		return startServer.With()
	case errors.Is(x.Err, symptom.ErrSlow):
		return s.slowServerAdvice()
	case errors.Is(x.Err, ops.ErrNoQuorum) && s.isOnlySurvivor(x):
		return awaitOthers
	case errors.Is(x.Err, ops.ErrNoQuorum):
		return joinQuorum.With()
	case errors.Is(x.Err, symptom.ErrHangsUp):
		return checkConnectionLimit
	}
	return checkFrozen
}

func (s *Servers) slowServerAdvice() string {
	return waitLonger.With(longerTimeoutFactor * connectTimeout(&s.ensemble))
}

// isOnlySurvivor reports whether other servers were asked, and none of them is known to run.
func (s *Servers) isOnlySurvivor(x *health.Server) bool {
	otherRuns := slices.ContainsFunc(s.judged, func(y health.Server) bool {
		runs := y.Err == nil || y.Role != "" || errors.Is(y.Err, ops.ErrNoQuorum)
		return runs && y.Address != x.Address
	})
	return len(s.judged) > 1 && !otherRuns
}
