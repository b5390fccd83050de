package session

import (
	"context"
	"errors"
)

// ErrACLNeeded is the refusal of a write under [GuessACL]. Nothing was sent.
var ErrACLNeeded = errors.New("the session has to read the ACL first")

type guessKey struct{}

// GuessACL says that the znodes created under ctx hold nothing of value, and are not worth a round trip for the ACL of
// their recipe. A session without an identity restricts them afterwards; any other fails with [ErrACLNeeded].
func GuessACL(ctx context.Context) context.Context { return context.WithValue(ctx, guessKey{}, true) }

// GuessesACL reports whether ctx is from [GuessACL].
func GuessesACL(ctx context.Context) bool { return ctx.Value(guessKey{}) != nil }
