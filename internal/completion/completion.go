// Package completion lets the code that computes suggestions tell the shell's line editor whether Tab can rely on
// them. The status travels in the context, because cobra sits between the two.
package completion

import (
	"context"
	"time"
)

// Timeout limits how long the shell waits for suggestions from a server.
const Timeout = 10 * time.Second

// OutageTimeout replaces Timeout while the shell is not connected, because keys after Tab wait too. It is not zero,
// since the servers may have returned without the shell noticing.
const OutageTimeout = 300 * time.Millisecond

// Status describes a list of suggestions.
type Status int

const (
	Final   Status = iota // the list is complete, even if it is empty
	Pending               // the list may be shown, but another one will replace it
	Failed                // the list is unknown, for example because no server answered
)

type statusKey struct{}

// WithStatus returns a context in which [Report] writes to status.
func WithStatus(ctx context.Context, status *Status) context.Context {
	return context.WithValue(ctx, statusKey{}, status)
}

// Report sets the status of the suggestions that are being computed. It does nothing outside the shell.
func Report(ctx context.Context, status Status) {
	if to, ok := ctx.Value(statusKey{}).(*Status); ok {
		*to = status
	}
}
