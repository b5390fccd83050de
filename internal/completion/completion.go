// Package completion connects a line editor with the code that computes suggestions. That code learns what follows
// the cursor, and reports whether Tab can rely on its result. The [Request] travels in the context, because cobra
// sits between the two.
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

// Kind says what is being completed, if that affects the quoting of the suggestions.
type Kind int

const (
	Word       Kind = iota // anything else
	Field                  // the name of a JSON field, whose last key may gain double quotes
	Assignment             // a Field that "=" and a value must follow in the same word
)

// Request is one computation of suggestions.
type Request struct {
	LaterWords []string // the words of the command after the one being completed
	Status     Status   // set by [Report]
	Kind       Kind     // set by [ReportKind]
}

type requestKey struct{}

// WithRequest returns a context in which [Report] and [LaterWords] use r.
func WithRequest(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// Report sets the status of the suggestions that are being computed. It does nothing without a request.
func Report(ctx context.Context, status Status) {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		r.Status = status
	}
}

// ReportKind sets the kind of the word that is being completed. It does nothing without a request.
func ReportKind(ctx context.Context, kind Kind) {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		r.Kind = kind
	}
}

// LaterWords returns the words after the one being completed, if they are known.
func LaterWords(ctx context.Context) []string {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		return r.LaterWords
	}
	return nil
}
