package ops

import (
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops/wire"
)

// replyClass classifies a reply code by whether the request was executed and whether it may be retried.
type replyClass int

const (
	final     replyClass = iota // permanent rejection, unrelated to the state of a znode
	answer                      // success, or an error caused by the state of a znode
	temporary                   // the request was not executed and may be retried
	unknown                     // a write may have been applied; only reads may be retried
)

// sessionEffect is what a reply code means for the session.
type sessionEffect int

const (
	none      sessionEffect = iota
	logged                  // a write with this code was logged by a quorum
	reconnect               // the connection no longer owns the session
	expired                 // the session has expired
)

// replyCodes classifies the codes of replies and multi results. Unlisted codes are permanent failures.
var replies = map[wire.Code]struct {
	class  replyClass
	effect sessionEffect
	err    error // nil: the code itself is the error
}{
	wire.CodeOK:                      {answer, logged, nil},
	wire.CodeNoNode:                  {answer, logged, ErrNoNode},
	wire.CodeNodeExists:              {answer, logged, ErrNodeExists},
	wire.CodeNotEmpty:                {answer, logged, ErrNotEmpty},
	wire.CodeBadVersion:              {answer, logged, ErrBadVersion},
	wire.CodeNoAuth:                  {answer, none, ErrNoAuth},
	wire.CodeNoChildrenForEphemerals: {answer, none, ErrNoChildrenForEphemerals},
	wire.CodeQuotaExceeded:           {answer, none, nil},
	wire.CodeNoWatcher:               {answer, none, nil},

	wire.CodeThrottled:    {temporary, none, nil},
	wire.CodeSessionMoved: {temporary, reconnect, ErrSessionMoved},

	wire.CodeConnectionLoss:   {unknown, reconnect, nil},
	wire.CodeOperationTimeout: {unknown, none, ErrTimeout},
	wire.CodeRequestTimeout:   {unknown, none, ErrTimeout},
	wire.CodeSystemError:      {unknown, none, nil},

	wire.CodeSessionExpired:           {final, expired, ErrSessionExpired},
	wire.CodeUnknownSession:           {final, expired, ErrSessionExpired},
	wire.CodeAuthFailed:               {final, none, ErrNoAuth},
	wire.CodeSessionClosedRequireSASL: {final, none, ErrNoAuth},
	wire.CodeInvalidACL:               {final, none, ErrInvalidACL},
	wire.CodeBadArguments:             {final, none, ErrBadArguments},
	wire.CodeUnimplemented:            {final, none, ErrUnsupported},
	wire.CodeNotReadOnly:              {final, none, ErrReadOnly},
	wire.CodeMarshallingError:         {final, none, nil},
	wire.CodeRuntimeInconsistency:     {final, none, nil},
	wire.CodeDataInconsistency:        {final, none, nil},
	wire.CodeAPIError:                 {final, none, nil},
	wire.CodeInvalidCallback:          {final, none, nil},
	wire.CodeEphemeralOnLocalSession:  {final, none, nil},
	wire.CodeNewConfigNoQuorum:        {final, none, nil},
	wire.CodeReconfigInProgress:       {final, none, nil},
	wire.CodeReconfigDisabled:         {final, none, nil},
}

// codeError returns the error for a reply code: a sentinel if there is one, otherwise the code.
func codeError(code wire.Code) error {
	if code == wire.CodeOK {
		return nil
	}
	if err := replies[code].err; err != nil {
		return err
	}
	return code
}

// busyError is a reply after which the request may be retried on the same connection.
type busyError struct{ code wire.Code }

func (e busyError) Error() string { return e.code.Error() }

// applyReplyCode drops the connection or marks the session as expired if code requires it. It returns the
// error to report for the request.
func (s *zkTransport) applyReplyCode(code wire.Code, write bool) error {
	if code == wire.CodeOK {
		return nil
	}
	reply := replies[code]
	switch reply.effect {
	case reconnect:
		s.closeWithError()
	case expired:
		s.c.markEnded(ErrSessionExpired)
	}
	switch {
	case reply.class == answer, reply.class == final:
		return codeError(code)
	case reply.class == unknown && write:
		return errtext.New(ErrOutcomeUnknown, "%v; the write may have been applied", code)
	case reply.effect == reconnect:
		return errCut
	}
	return busyError{code}
}

// multiCode returns the code of the operation that failed a transaction, or CodeOK. In a failed transaction,
// earlier operations report CodeOK and later ones CodeRuntimeInconsistency.
func multiCode(reply []byte) wire.Code {
	d := wire.NewDecoder(reply)
	code := wire.CodeOK
	var m wire.MultiResult
	for m.Next(&d) && m.Op == wire.OpError {
		if m.Err != wire.CodeOK && m.Err != wire.CodeRuntimeInconsistency {
			return m.Err
		}
		code = wire.CodeRuntimeInconsistency
	}
	return code
}

// aboutZnode reports whether err concerns one znode only, so that work on other znodes can continue.
func aboutZnode(err error) bool {
	if code, ok := errors.AsType[wire.Code](err); ok {
		return replies[code].class == answer
	}
	return errors.Is(err, ErrNoNode) || errors.Is(err, ErrNoAuth)
}
