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
func (c *Change) resolveOutcome(ctx context.Context, conn *ops.Conn, oldVersion int64, unknownErr error) (*health.Members, error) {
	ctx, cancel := context.WithTimeout(ctx, outcomeTimeout)
	defer cancel()

	warnOfWait := sync.OnceFunc(func() { c.warn("the connection was lost during the reconfiguration; waiting for it to finish") })
	current, ended := c.readWhenIdle(ctx, conn, warnOfWait)
	for current == nil { // the change may outlast several short sessions
		if !ended || c.Redial == nil {
			return nil, unknownErr
		}
		next, err := c.Redial(ctx)
		if err != nil {
			return nil, unknownErr
		}
		current, ended = c.readWhenIdle(ctx, next, warnOfWait)
		_ = next.Close() // the session owns no znodes, so a close error is harmless
	}

	switch {
	case c.isApplied(current):
		return current, nil
	case current.Version != oldVersion: // another change may have followed this one
		return nil, unknownErr
	}
	return nil, &ops.Error{Op: "reconfig", Err: errtext.New(ops.ErrConnLost, "the change failed because the connection was lost; the members are unchanged")}
}

// readWhenIdle waits until no reconfiguration is in progress, and then returns the member list. It calls
// onWait before each pause. On failure it returns nil, and sessionEnded reports whether conn's session is no
// longer usable.
func (c *Change) readWhenIdle(ctx context.Context, conn *ops.Conn, onWait func()) (current *health.Members, sessionEnded bool) {
	for conn.Err() == nil {
		err := probeReconfig(ctx, conn)
		if errors.Is(err, ops.ErrReconfigDisabled) || errors.Is(err, ops.ErrNoAuth) { // retrying would not help
			break
		}
		if errors.Is(err, ops.ErrBadVersion) {
			if current, err := c.readMembers(ctx, conn); err == nil {
				return current, false
			}
			break
		}

		onWait()
		if conn.Err() == nil && !await.Sleep(ctx, 10*ops.RetryPause) {
			break
		}
	}
	return nil, conn.Err() != nil
}

// probeReconfig sends a reconfig request with an impossible version, which always fails. The error shows whether
// reconfiguration is allowed, and whether another change is in progress.
func probeReconfig(ctx context.Context, conn *ops.Conn) error {
	_, err := conn.Reconfig(ctx, "", "0", math.MaxInt64)
	return err
}

// isApplied reports whether the given member list already reflects the change.
func (c *Change) isApplied(current *health.Members) bool {
	// Comparing the text covers groups and weights too.
	if c.replacesAll && health.ParseMembers(strings.Join(c.lines, "\n")).String() != current.String() {
		return false
	}

	for _, id := range c.leaving {
		if slices.ContainsFunc(current.Servers, withID(id)) && !slices.ContainsFunc(c.joining, withID(id)) {
			return false
		}
	}

	for _, want := range c.joining {
		i := slices.IndexFunc(current.Servers, withID(want.ID))
		if i < 0 || current.Servers[i].Peer != want.Peer || current.Servers[i].Observer != want.Observer || !sameClientAddresses(current.Servers[i], want) {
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
	return normalizeAddress(x.Client) == normalizeAddress(y.Client) && normalizeAddress(x.Secure) == normalizeAddress(y.Secure)
}

// normalizeAddress returns an address in comparable form. Servers store a bare port with a wildcard host, and
// expand IPv6 addresses.
func normalizeAddress(a *serverline.Address) serverline.Address {
	if a == nil {
		return serverline.Address{}
	}
	host := strings.ToLower(a.Host)
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.String()
		if ip.IsUnspecified() {
			host = ""
		}
	}
	return serverline.Address{Host: host, Port: a.Port}
}
