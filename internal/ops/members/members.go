// Package members adds servers to a running ensemble and removes them. Build a [Change] and call
// [Change.Apply], which performs the safety checks that [ops.Conn.Reconfig] leaves to its caller.
package members

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// Errors with which [Change.Apply] rejects a change.
var (
	ErrStandalone = errors.New("a standalone server has no ensemble configuration")
	ErrNoMember   = errors.New("no such server")
	ErrNoMajority = errors.New("refused: the new configuration might have no quorum, because too few voting servers are up")
)

var errWeighted = errtext.New(ops.ErrBadArguments,
	"the ensemble has groups and weights, so servers cannot be added or removed individually; replace all members with zkCli.sh reconfig -file")

// Change is a reconfiguration. Build it with [Change.Add] and [Change.Remove].
type Change struct {
	// Monitor finds out which servers are serving. If it is nil, the majority is not checked.
	Monitor *health.Monitor
	// Redial, if set, opens a new session if the first one is lost during the change.
	Redial func(context.Context) (*ops.Conn, error)
	// OnMessage, if set, gets warnings for the user.
	OnMessage func(line string)

	lines           []string // configuration lines passed to Add or Replace
	joining         []health.Member
	leaving         []int64
	replacesAll     bool   // lines are the whole configuration
	requiredVersion *int64 // required configuration version, or nil
}

// Add adds a server, given as a line such as "server.4=zk4:2888:3888;2181". An existing member with the same
// ID is replaced.
func (c *Change) Add(line string) error {
	m := health.ParseMembers(line)
	several := strings.ContainsAny(strings.TrimSpace(line), ",\n")
	if m == nil || several || strings.Count(m.Servers[0].Peer, ":") < 2 || m.Servers[0].Client == "" {
		return errtext.New(ops.ErrBadArguments, "%q is not a valid server line: expected server.ID=HOST:PORT:ELECTION-PORT;CLIENT-PORT", line)
	}
	c.lines = append(c.lines, line)
	// If an ID is repeated, ZooKeeper uses the last line.
	c.joining = slices.DeleteFunc(c.joining, withID(m.Servers[0].ID))
	c.joining = append(c.joining, m.Servers[0])
	return nil
}

// Remove removes the member with the given server ID.
func (c *Change) Remove(id int64) { c.leaving = append(c.leaving, id) }

// Replace sets the complete new configuration, discarding earlier calls to Add and Remove. If lines include
// groups and weights, Apply leaves the quorum check to the servers.
func (c *Change) Replace(lines []string) error {
	m := health.ParseMembers(strings.Join(lines, "\n"))
	for _, line := range lines {
		kind, _, _ := strings.Cut(line, ".")
		if m == nil || (kind != "group" && kind != "weight" && health.ParseMembers(line) == nil) {
			return errtext.New(ops.ErrBadArguments, "%q is not a valid server line: expected server.ID=HOST:PORT:ELECTION-PORT;CLIENT-PORT", line)
		}
	}
	if m == nil {
		return errtext.New(ops.ErrBadArguments, "the list of servers is empty")
	}

	c.lines = lines
	c.joining = m.Servers
	c.leaving = nil
	c.replacesAll = true
	return nil
}

// RequireVersion makes Apply fail with [ops.ErrBadVersion] unless the configuration has the given version.
func (c *Change) RequireVersion(version int64) { c.requiredVersion = &version }

// Apply validates and applies the change, and returns the new member list. conn must have no chroot. If
// another client changes the membership after validation, Apply fails with [ops.ErrBadVersion]. If the
// connection is lost, Apply spends up to a minute finding out whether the change was applied.
func (c *Change) Apply(ctx context.Context, conn *ops.Conn) (*health.Members, error) {
	current, err := c.readMembers(ctx, conn)
	if err != nil {
		return nil, err
	}
	if c.requiredVersion != nil && *c.requiredVersion != current.Version {
		return nil, errtext.New(ops.ErrBadVersion, "the configuration has version %x, but version %x was expected", current.Version, *c.requiredVersion)
	}

	if c.replacesAll {
		c.leaving = nil
		for _, s := range current.Servers {
			if !slices.ContainsFunc(c.joining, withID(s.ID)) {
				c.leaving = append(c.leaving, s.ID)
			}
		}
	}

	var leaving []string
	for _, id := range c.leaving {
		number := strconv.FormatInt(id, 10)
		if !slices.ContainsFunc(current.Servers, withID(id)) {
			return nil, &ops.Error{Op: "reconfig", Path: number, Err: ErrNoMember}
		}
		leaving = append(leaving, number)
	}

	if c.Monitor != nil && !quorum.ParseGroups(strings.Join(c.lines, "\n")).Weighted() {
		picture := c.Monitor.Sample(ctx, health.Detail{}).Picture()
		if ctx.Err() != nil { // do not count servers as down because their queries were cancelled
			return nil, context.Cause(ctx)
		}
		if err := c.checkMajority(current, picture); err != nil {
			if errors.Is(probeReconfig(ctx, conn), ops.ErrReconfigDisabled) {
				// Mention this too, since starting the missing servers would not be enough.
				c.warn("warning: the servers will reject any change, because %v", ops.ErrReconfigDisabled)
			}
			return nil, err
		}
	}

	var text string
	if c.replacesAll {
		text, err = conn.ReplaceMembers(ctx, strings.Join(c.lines, ","), current.Version)
	} else {
		text, err = conn.Reconfig(ctx, strings.Join(c.lines, ","), strings.Join(leaving, ","), current.Version)
	}

	// The outcome is unknown, for example, when the leader is removed.
	if errors.Is(err, ops.ErrOutcomeUnknown) {
		current, err = c.resolveOutcome(ctx, conn, current.Version, err)
	} else {
		current = health.ParseMembers(text)
	}

	if err == nil && current != nil && c.Monitor != nil && current.Voters()%2 == 0 {
		c.warn("the ensemble now has an even number of voters: %d tolerate no more failures than %d", current.Voters(), current.Voters()-1)
	}
	return current, err
}

func (c *Change) readMembers(ctx context.Context, conn *ops.Conn) (*health.Members, error) {
	text, _, err := conn.EnsembleConfig(ctx)
	if err != nil {
		return nil, err
	}

	current := health.ParseMembers(string(text))
	if current == nil {
		return nil, ErrStandalone
	}
	if !c.replacesAll && quorum.ParseGroups(string(text)).Weighted() {
		return nil, errWeighted
	}
	return current, nil
}

func withID(id int64) func(health.Member) bool {
	return func(m health.Member) bool { return m.ID == id }
}

// votersAfterChange returns the servers that vote after the change.
func (c *Change) votersAfterChange(current *health.Members) []health.Member {
	next := slices.DeleteFunc(slices.Clone(current.Servers), func(m health.Member) bool {
		return slices.Contains(c.leaving, m.ID) || slices.ContainsFunc(c.joining, withID(m.ID))
	})
	next = append(next, c.joining...)
	return slices.DeleteFunc(next, func(m health.Member) bool { return m.Observer })
}

// checkMajority fails unless a quorum of the future voters is certain to be up.
func (c *Change) checkMajority(current *health.Members, p *health.Picture) error {
	var next quorum.Quorum
	for _, v := range c.votersAfterChange(current) {
		next.Voters = append(next.Voters, v.ID)
	}

	serving := make(quorum.Set)
	for _, id := range p.Serving() {
		serving[id] = true
	}
	census := &quorum.Census{}
	if p.Members != nil {
		census = p.Census
	}

	voters := next.Voters
	if after := census.Under(next, serving); after.Commits != quorum.Yes {
		var notServing []string
		state := "not serving"
		for _, id := range voters {
			if census.Under(quorum.Quorum{Voters: []int64{id}}, serving).Commits == quorum.Yes {
				continue
			}
			notServing = append(notServing, strconv.FormatInt(id, 10))

			// A joining server, for example, is asked only if the Monitor was given its address.
			if !census.Down[id] {
				state = "not serving or not asked"
			}
		}
		for _, gap := range p.Gaps() {
			c.warn("%s", gap)
		}
		return fmt.Errorf("%w: %d of its %d voters; IDs of the servers that are %s: %s", ErrNoMajority, after.Left.Min, len(voters), state, strings.Join(notServing, ", "))
	}
	return nil
}

func (c *Change) warn(format string, args ...any) {
	if c.OnMessage != nil {
		c.OnMessage(fmt.Sprintf(format, args...))
	}
}
