package members

import (
	"context"
	"errors"
	"math"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/serverline"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// outcomeTimeout bounds the wait for a change that is under way when the connection is lost.
const outcomeTimeout = time.Minute

// resolveOutcome determines whether the change was applied after its reply was lost, and returns the new
// members if so. If the outcome remains unknown, it returns unknownErr.
func (c *Change) outcome(ctx context.Context, conn *ops.Conn, oldVersion int64, unknown error) (*health.Members, error) {
	ctx, cancel := context.WithTimeout(ctx, outcomeTimeout)
	defer cancel()
	warnOfWait := sync.OnceFunc(func() { c.warn("the connection was lost during the reconfiguration; waiting for it to finish") })
	now, ended := c.readWhenIdle(ctx, conn, warnOfWait)
	for now == nil { // the change may outlast several short sessions
		if !ended || c.Redial == nil {
			return nil, unknown
		}
		next, err := c.Redial(ctx)
		if err != nil {
			return nil, unknown
		}
		now, ended = c.readWhenIdle(ctx, next, warnOfWait)
		_ = next.Close() // the session owns no znodes, so a close error is harmless
	}
	switch {
	case c.isApplied(now):
		return now, nil
	case now.Version != oldVersion: // another change may have followed this one
		return nil, unknown
	}
	return nil, &ops.Error{Op: "reconfig", Err: errtext.New(ops.ErrConnLost, "the connection was lost, and the members are unchanged")}
}

// readWhenIdle waits until no reconfiguration is in progress, and then returns the member list. It calls
// onWait before each pause. On failure it returns nil, and sessionEnded reports whether conn's session is no
// longer usable.
func (c *Change) readWhenIdle(ctx context.Context, conn *ops.Conn, onWait func()) (now *health.Members, sessionEnded bool) {
	for conn.Err() == nil {
		err := probe(ctx, conn)
		if errors.Is(err, ops.ErrReconfigDisabled) || errors.Is(err, ops.ErrNoAuth) { // retrying would not help
			break
		}
		if errors.Is(err, ops.ErrBadVersion) {
			if now, err := c.read(ctx, conn); err == nil {
				return now, false
			}
			break
		}
		onWait()
		if conn.Err() == nil && !await.Pause(ctx, 10*ops.RetryPause) {
			break
		}
	}
	return nil, conn.Err() != nil
}

// probe sends a reconfig request with an impossible version, which always fails. The error shows whether
// reconfiguration is allowed, and whether another change is in progress.
func probe(ctx context.Context, conn *ops.Conn) error {
	_, err := conn.Reconfig(ctx, "", "0", math.MaxInt64)
	return err
}

// isApplied reports whether the given member list already reflects the change.
func (c *Change) isApplied(now *health.Members) bool {
	if c.replaces && health.ParseMembers(strings.Join(c.lines, "\n")).String() != now.String() { // compares groups and weights too
		return false
	}
	for _, id := range c.leaving {
		if slices.ContainsFunc(now.Servers, withID(id)) && !slices.ContainsFunc(c.joining, withID(id)) {
			return false
		}
	}
	for _, want := range c.joining {
		i := slices.IndexFunc(now.Servers, withID(want.ID))
		if i < 0 || now.Servers[i].Peer != want.Peer || now.Servers[i].Observer != want.Observer || !sameClientAddresses(now.Servers[i], want) {
			return false
		}
	}
	return true
}

// sameClientAddresses reports whether two members accept clients at the same addresses.
func sameClientAddresses(a, b health.Member) bool {
	x, errX := serverline.Parse(a.Peer + ";" + a.Client)
	y, errY := serverline.Parse(b.Peer + ";" + b.Client)
	if errX != nil || errY != nil {
		return a.Client == b.Client
	}
	return normalize(x.Client) == normalize(y.Client) && normalize(x.Secure) == normalize(y.Secure)
}

// normalize returns an address in comparable form. Servers store a bare port with a wildcard host, and
// expand IPv6 addresses.
func normalize(a *serverline.Address) serverline.Address {
	if a == nil {
		return serverline.Address{}
	}
	host := strings.ToLower(a.Host)
	if ip, err := netip.ParseAddr(host); err == nil {
		if host = ip.String(); ip.IsUnspecified() {
			host = ""
		}
	}
	return serverline.Address{Host: host, Port: a.Port}
}
