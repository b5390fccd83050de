package localcluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const (
	growStandalone hints.Hint = "to bring its znodes into the ensemble, start it without the other server.N lines and run `zooctl --servers SERVER export / FILE`; " +
		"stop it, move {folder} away, start all servers with all lines, and run `zooctl --servers SERVERS import FILE --overwrite`"
	moveToNewMembers hints.Hint = "to change them, stop the clients and run `zooctl --servers SERVERS export / FILE`, with the old lines if the new ones leave no quorum; " +
		"stop all servers, move {folder} away on each, start them with the new lines, and run `zooctl --servers SERVERS import FILE --overwrite`"
	reconfigureMembers hints.Hint = "to change them, start each new server and run `zooctl --servers SERVERS reconfig add \"LINE\"` with its server.N line, which must end in ;CLIENT-PORT; " +
		"`zooctl --servers SERVERS reconfig rm ID` removes one; both need the superuser or skipACL=yes; if the stored members are right, update the file"
	addToSingle hints.Hint = "to add one, start it and run `zooctl --servers SERVER reconfig add --force \"LINE\"` with its server.N line, which must end in ;CLIENT-PORT; " +
		"that needs the superuser or skipACL=yes"
	startWithoutData hints.Hint = "if the other servers have the right data, move {folder} away and start this one again: it will copy their data"
)

// checkMembers compares the members in zoo.cfg with the members stored in the data directory, which take
// precedence. A mismatch is logged, or is an error if a former standalone server would serve a separate tree.
func (s *serverRunner) checkMembers(stored server.StoredMembers) error {
	addresses := s.cfg.Reconfig // without reconfig, the addresses come from zoo.cfg and need no comparison
	have, want := describeMembers(stored.Peers, addresses), describeMembers(s.cfg.Peers, addresses)
	if len(stored.Peers) == 0 || have == want {
		return nil
	}

	// Reconfig can add members to this server, and it detects a conflicting ensemble on its own.
	canGrow := s.cfg.Reconfig && s.cfg.Alone && stored.Peers[0].ID == s.cfg.ID
	if len(stored.Peers) == 1 && !stored.Changed {
		only := stored.Peers[0].ID
		if !canGrow && slices.ContainsFunc(s.cfg.Peers, func(p server.Peer) bool { return p.ID != only && !p.Observer }) && len(s.cfg.Peers) > 1 {
			return fmt.Errorf("%s lists the members %s, but the data belongs to a standalone server and would diverge from the ensemble; %s",
				s.configPath, want, growStandalone.With(s.dataDirs()))
		}
		if len(s.cfg.Peers) == 1 && s.cfg.ID == only { // a single server has no peer that needs its address
			return nil
		}
	}

	hint := moveToNewMembers.With(s.dataDirs())
	if s.cfg.Reconfig && len(stored.Peers) > 1 {
		hint = reconfigureMembers.With()
	} else if canGrow && stored.Peers[0].Addr != "" {
		hint = addToSingle.With()
	}
	s.logf("%s lists the members %s, but the stored members %s remain in effect; %s", s.configPath, want, have, hint)
	return nil
}

// describeMembers returns a sorted, comma-separated list of the members' IDs, optionally with their quorum
// addresses.
func describeMembers(peers []server.Peer, addresses bool) string {
	var words []string
	for _, p := range slices.SortedFunc(slices.Values(peers), func(a, b server.Peer) int { return int(a.ID) - int(b.ID) }) {
		word := fmt.Sprint(p.ID)
		if addresses && p.Addr != "" {
			word += "=" + p.Addr
		}
		if p.Observer {
			word += " (observer)"
		}
		words = append(words, word)
	}
	return strings.Join(words, ", ")
}

// dataDirs formats the server's data and log directories for a message.
func (s *serverRunner) dataDirs() string {
	if s.cfg.LogDir == "" {
		return s.cfg.DataDir
	}
	return s.cfg.DataDir + " and " + s.cfg.LogDir
}

// joinMessage returns the message to log if err means that the server has no data and must wait to join the
// ensemble. Otherwise it returns "".
func (s *serverRunner) joinMessage(err error) string {
	switch {
	case errors.Is(err, server.ErrLostData):
		return lostDataMessage
	case errors.Is(err, server.ErrNotFirst) && s.cfg.Reconfig:
		return "waiting to be added to the ensemble by a reconfiguration"
	case errors.Is(err, server.ErrNotFirst):
		return "waiting to be added to the ensemble by a reconfiguration, which needs reconfigEnabled; a member that restarts with these server.N lines logs the steps without it"
	}
	return ""
}

const lostDataMessage = "this member has lost its data, and waits to get it from the leader; if there is no quorum without it, the logs of the other servers say what to do"
