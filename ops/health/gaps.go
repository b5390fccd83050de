package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/quorum"
)

// Unasked returns the number of ensemble members that were not queried.
func (s *Sample) Unasked() int { return s.Picture().Unasked() }

// Unasked returns the number of ensemble members that were not queried.
func (p *Picture) Unasked() int { return len(p.Missing) - p.unattributedFailures }

// Gaps returns messages describing the members that are unknown, were not queried or could not be reached.
func (p *Picture) Gaps() []string {
	var all []string
	switch {
	case p.Assumed:
		all = append(all, "the servers do not list their members, which needs ZooKeeper 3.5; assuming that the named servers are all")
	case p.Census == nil && len(p.serving()) > 0:
		all = append(all, p.unknownMembersMessage())
	case p.Unasked() > 0:
		all = append(all, p.unaskedMessage())
	}

	for _, x := range p.unreached {
		doubt := "no member serves at such an address"
		if x.mayLackPlaintextPort() {
			doubt = "the list of members has only a TLS port for it"
		}
		all = append(all, fmt.Sprintf("not reached: server %d at %s: %v; %s", x.origin.memberID, x.Address, x.Err, doubt))
	}
	return all
}

func (p *Picture) unaskedMessage() string {
	which := quorum.FormatServerIDs(p.Missing)
	if p.unattributedFailures > 0 {
		which = fmt.Sprintf("%d of %s", p.Unasked(), which)
	}

	switch {
	case !p.discovered:
		return "not asked: " + which + "; use --servers or --discover"
	case len(p.unreached) > 0:
		return "not asked: " + which + "; --discover found no address that answers, so use --servers"
	case slices.ContainsFunc(p.Missing, p.hasClientAddress):
		return "not asked: " + which + "; the servers list different addresses, so use --servers"
	}
	return "not asked: " + which + "; the list of members has no usable address, so use --servers"
}

// hasClientAddress reports whether any server lists a client address for a member.
func (p *Picture) hasClientAddress(id int64) bool {
	return slices.ContainsFunc(p.memberSources, func(x Server) bool { return x.Members.clientAddress(id, &p.addressing) != "" })
}

func (p *Picture) unknownMembersMessage() string {
	for _, x := range p.serving() {
		if i := slices.IndexFunc(x.Unseen, func(u Unseen) bool { return u.What == configPath }); i >= 0 && x.membersUnreadable {
			return "the members are unknown: " + configPath + ": " + x.Unseen[i].Why
		}
	}
	return "the members are unknown: the servers do not list them, and not all were asked; name all in --servers"
}

// Doubt returns the reason why the effect of losing a server cannot be predicted, or "" if it can.
func (p *Picture) Doubt() string {
	if p.Census == nil {
		return strings.Join(p.Gaps(), "; ")
	}
	for _, x := range p.serving() {
		if _, isMember := x.Member(); isMember && p.Members != nil && x.Members != nil && !x.Members.sameQuorum(p.Members) {
			return "the servers disagree on the voters, and a new leader would go by its own list"
		}
	}
	return ""
}
