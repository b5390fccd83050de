package ops

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/ops/wire"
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
	ErrNoServer                = errors.New("no server can be reached")
	ErrConnLost                = errors.New("connection lost; nothing was written")
	ErrOutcomeUnknown          = errors.New("connection lost with the write under way; it may have been applied")
	ErrSessionExpired          = errors.New("session expired")
	ErrSessionMoved            = errors.New("session moved to another connection")
	ErrTimeout                 = errors.New("timed out")
	ErrReadOnly                = errors.New("writing is not allowed here")
	ErrPreserved               = errors.New("refused: the servers need it")
	ErrAlive                   = errors.New("its client creates it again and again")
	ErrClosed                  = errors.New("session is closed")
	ErrFenced                  = errors.New("refused, because the lock is lost")
	ErrNoFence                 = errors.New("it cannot depend on a lock")
)

// Error is a failed operation. Every error of this package is one, so callers do not have to add the path.
type Error struct {
	Op   string // name of the operation: "get", "create"
	Path string // of the znode, without the chroot; for "connect", the server
	Err  error
}

func (e *Error) Error() string {
	if e.Path == "" {
		return fmt.Sprintf("%s: %v", e.Op, e.Err)
	}
	return fmt.Sprintf("%s %s: %v", e.Op, e.Path, e.Err)
}

// Unwrap returns the reason.
func (e *Error) Unwrap() error { return e.Err }

// fail wraps err in an Error, unless it is nil or already one.
func fail(op, path string, err error) error {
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

var sentinels = map[wire.Code]error{
	wire.CodeNoNode: ErrNoNode, wire.CodeNodeExists: ErrNodeExists, wire.CodeNotEmpty: ErrNotEmpty, wire.CodeBadVersion: ErrBadVersion,
	wire.CodeNoAuth: ErrNoAuth, wire.CodeAuthFailed: ErrNoAuth, wire.CodeSessionClosedRequireSASL: ErrNoAuth,
	wire.CodeNoChildrenForEphemerals: ErrNoChildrenForEphemerals, wire.CodeInvalidACL: ErrInvalidACL, wire.CodeBadArguments: ErrBadArguments,
	wire.CodeUnimplemented: ErrUnsupported, wire.CodeSessionExpired: ErrSessionExpired, wire.CodeSessionMoved: ErrSessionMoved,
	wire.CodeNotReadOnly: ErrReadOnly, wire.CodeOperationTimeout: ErrTimeout, wire.CodeRequestTimeout: ErrTimeout,
}

// codeError returns the error for a server's result code: a sentinel if there is one, otherwise the code.
func codeError(c wire.Code) error {
	if c == wire.CodeOK {
		return nil
	}
	if err, ok := sentinels[c]; ok {
		return err
	}
	return c
}

// Transient reports whether err means that no server was reachable, which may be temporary, and that nothing
// was written. A call that fails with [ErrConnLost] has waited for a server. A call that sets a watch may also
// fail with an error of the socket; the next call waits.
func Transient(err error) bool {
	return errors.Is(err, ErrConnLost) || isCut(err)
}

// Unanswered reports whether a request got no answer: it is [Transient], or a write of unknown outcome. The caller
// must check what was applied before it sends a write again.
func Unanswered(err error) bool { return Transient(err) || errors.Is(err, ErrOutcomeUnknown) }
