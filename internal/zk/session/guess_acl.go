package session

import (
	"context"
	"errors"
)

// ErrACLNeeded means that the session cannot skip the ACL read as [GuessACL] requests. Nothing was sent.
var ErrACLNeeded = errors.New("the session has to read the ACL first")

type guessKey struct{}

// GuessACL returns a context for creating znodes that hold nothing sensitive, so that the round trip to read
// the recipe's ACL can be skipped. The session assumes an open ACL, and restricts the znodes afterwards if
// that was wrong. If the session has credentials, TLS or a default ACL, the write fails with [ErrACLNeeded]
// instead.
func GuessACL(ctx context.Context) context.Context { return context.WithValue(ctx, guessKey{}, true) }

// GuessesACL reports whether ctx is from [GuessACL].
func GuessesACL(ctx context.Context) bool { return ctx.Value(guessKey{}) != nil }
