package ops

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// The reasons why an operation fails. Test for them with errors.Is; the texts may change.
var (
	ErrNoNode                  = errors.New("no such znode")
	ErrNodeExists              = errors.New("znode exists already")
	ErrNotEmpty                = errors.New("znode has children")
	ErrBadVersion              = errors.New("version does not match")
	ErrNoAuth                  = errors.New("not authorized")
	ErrNoChildrenForEphemerals = errors.New("ephemeral znodes cannot have children")
	ErrBadPath                 = errors.New("bad path")
	ErrTooLarge                = errors.New("value is too large")
	ErrInvalidACL              = errors.New("invalid ACL")
	ErrBadArguments            = errors.New("the server refused the arguments")
	ErrUnsupported             = errors.New("the server does not know this operation")
	ErrNotZooKeeper            = errors.New("the peer does not speak ZooKeeper's protocol")
	ErrNeedsTLS                = errors.New("the server expects TLS on this port")
	ErrNoServer                = session.ErrNoServer
	ErrConnLost                = errors.New("connection lost; nothing was written")
	ErrOutcomeUnknown          = errors.New("connection lost with the write under way; it may have been applied")
	ErrSessionExpired          = session.ErrExpired
	ErrSessionMoved            = errors.New("session moved to another connection")
	ErrOverloaded              = errors.New("the server is overloaded; nothing was written")
	ErrTimeout                 = errors.New("timed out")
	ErrReadOnly                = errors.New("writing is not allowed here")

	// ErrPreserved means that the znode is protected from removal; see [RemoveOptions.NoPreserveRoot].
	ErrPreserved = errors.New("refused: znode is reserved")

	// ErrRecreated means that a client keeps recreating an ephemeral znode during [Conn.Remove].
	ErrRecreated = errors.New("a client keeps recreating the ephemeral znode")

	ErrClosed = errors.New("session is closed")

	// ErrFenced means that a write was rejected because its lock is lost; see [Fence].
	ErrFenced = errors.New("refused, because the lock is lost")

	// ErrNoFence means that the write is not allowed in a transaction, which [Fence] requires.
	ErrNoFence = errors.New("the operation cannot be fenced (made conditional on holding the lock)")
)

// ErrExistsBelowClosed means that the znode already exists, below a parent whose restricted ("closed") ACL
// does not let the session create children. It matches [ErrNoAuth], which the servers return, and also
// [ErrNodeExists], for callers that only need the znode to exist.
var ErrExistsBelowClosed = fmt.Errorf("%w to create children of its parent; the %w", ErrNoAuth, ErrNodeExists)

// Error records a failed operation and its path, so callers do not need to add them to the message.
type Error struct {
	Op   string // name of the operation: "get", "create"
	Path string // znode path without the chroot; for "connect", the servers
	Err  error
}

func (e *Error) Error() string {
	if e.Path == "" {
		return fmt.Sprintf("%s: %v", e.Op, e.Err)
	}
	return fmt.Sprintf("%s %s: %v", e.Op, e.Path, e.Err)
}

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// wrapError wraps err in an *Error, unless err is nil or already contains an *Error.
func wrapError(op, path string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*Error](err); ok {
		return err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%w: %w", ErrTimeout, err)
	}
	return &Error{op, path, err}
}

// Transient reports whether err is a temporary failure after which nothing was written: the servers were
// unreachable or overloaded. The failed call has already waited, so the caller may retry immediately.
func Transient(err error) bool {
	return errors.Is(err, ErrConnLost) || errors.Is(err, ErrOverloaded) || isSocketError(err)
}

func isSocketError(err error) bool {
	_, network := errors.AsType[*net.OpError](err)
	return network || errors.Is(err, net.ErrClosed) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe)
}

// Unanswered reports whether err means that a request got no result: err is [Transient] or
// [ErrOutcomeUnknown]. Before resending a write, the caller must check whether it was applied.
func Unanswered(err error) bool { return Transient(err) || errors.Is(err, ErrOutcomeUnknown) }
