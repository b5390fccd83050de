package ops

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/wire"
)

// ErrReconfigDisabled means that reconfigEnabled is not set on the servers.
var ErrReconfigDisabled = errors.New("reconfiguration is disabled: set reconfigEnabled=true in zoo.cfg")

// reconfigErrors maps the reply codes that are specific to reconfig to the errors that callers see.
var reconfigErrors = map[wire.Code]error{
	wire.CodeReconfigDisabled:   ErrReconfigDisabled,
	wire.CodeNewConfigNoQuorum:  fmt.Errorf("%w: %w", ErrTimeout, wire.CodeNewConfigNoQuorum),
	wire.CodeReconfigInProgress: fmt.Errorf("%w: %w", ErrTimeout, wire.CodeReconfigInProgress),
}

// Reconfig changes the ensemble's membership incrementally, and returns the new configuration. joining lists
// servers to add or replace, each as "server.4=host:2888:3888;2181". leaving lists the IDs of servers to
// remove. Reconfig fails with [ErrBadVersion] if version is not the current configuration version.
func (c *Conn) Reconfig(ctx context.Context, joining, leaving string, version int64) (string, error) {
	return c.reconfig(ctx, &wire.ReconfigRequest{Joining: joining, Leaving: leaving, Config: version})
}

// ReplaceMembers is like [Conn.Reconfig], but replaces the whole configuration. members contains the server,
// group and weight lines, separated by commas.
func (c *Conn) ReplaceMembers(ctx context.Context, members string, version int64) (string, error) {
	return c.reconfig(ctx, &wire.ReconfigRequest{NewMembers: members, Config: version})
}

func (c *Conn) reconfig(ctx context.Context, req *wire.ReconfigRequest) (string, error) {
	body, err := c.roundTripWithRetry(ctx, request{op: wire.OpReconfig, body: req})
	for code, reason := range reconfigErrors {
		if errors.Is(err, code) {
			return "", &Error{"reconfig", "", reason}
		}
	}
	if err != nil {
		return "", wrapError("reconfig", "", err)
	}
	d := wire.NewDecoder(body)
	return string(d.Bytes()), d.Err()
}
