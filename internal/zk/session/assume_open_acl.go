package session

import (
	"context"
	"errors"
)

// ErrACLNeeded means that a write with a context from [AssumeOpenACL] was not sent, because the session
// cannot skip reading the ACL.
var ErrACLNeeded = errors.New("the session has to read the ACL first")

type assumeOpenACLKey struct{}

// AssumeOpenACL returns a context that saves a round trip when a recipe, such as a queue, creates znodes. New
// znodes normally copy the ACL of the recipe's root znode, which must be read first. With this context, the
// session assumes that the ACL is open, and restricts the new znodes afterwards if it was not. Use it only
// for znodes that hold nothing sensitive.
//
// If the session has credentials, TLS or a default ACL, the write fails with [ErrACLNeeded] instead.
func AssumeOpenACL(ctx context.Context) context.Context {
	return context.WithValue(ctx, assumeOpenACLKey{}, true)
}

// AssumesOpenACL reports whether ctx is from [AssumeOpenACL].
func AssumesOpenACL(ctx context.Context) bool { return ctx.Value(assumeOpenACLKey{}) != nil }
