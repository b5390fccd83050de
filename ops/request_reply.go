package ops

import (
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
)

// replyClass classifies a reply code by whether the request was executed and whether it may be retried.
type replyClass int

const (
	classPermanent      replyClass = iota // permanent rejection, unrelated to the state of a znode
	classResult                           // success, or an error caused by the state of a znode
	classTemporary                        // the request was not executed and may be retried
	classOutcomeUnknown                   // a write may have been applied; only reads may be retried
)

// sessionEffect is what a reply code means for the session.
type sessionEffect int

const (
	effectNone      sessionEffect = iota
	effectQuorumAck               // a write with this code was logged by a quorum
	effectReconnect               // the connection no longer owns the session
	effectExpired                 // the session has expired
)

// replyCodes classifies the codes of replies and multi results. Unlisted codes are permanent failures.
var replyCodes = map[wire.Code]struct {
	class  replyClass
	effect sessionEffect
	err    error // nil: the code itself is the error
}{
	wire.CodeOK:                      {classResult, effectQuorumAck, nil},
	wire.CodeNoNode:                  {classResult, effectQuorumAck, ErrNoNode},
	wire.CodeNodeExists:              {classResult, effectQuorumAck, ErrNodeExists},
	wire.CodeNotEmpty:                {classResult, effectQuorumAck, ErrNotEmpty},
	wire.CodeBadVersion:              {classResult, effectQuorumAck, ErrBadVersion},
	wire.CodeNoAuth:                  {classResult, effectNone, ErrNoAuth},
	wire.CodeNoChildrenForEphemerals: {classResult, effectNone, ErrNoChildrenForEphemerals},
	wire.CodeQuotaExceeded:           {classResult, effectNone, nil},
	wire.CodeNoWatcher:               {classResult, effectNone, nil},

	wire.CodeThrottled:    {classTemporary, effectNone, nil},
	wire.CodeSessionMoved: {classTemporary, effectReconnect, ErrSessionMoved},

	wire.CodeConnectionLoss:   {classOutcomeUnknown, effectReconnect, nil},
	wire.CodeOperationTimeout: {classOutcomeUnknown, effectNone, ErrTimeout},
	wire.CodeRequestTimeout:   {classOutcomeUnknown, effectNone, ErrTimeout},
	wire.CodeSystemError:      {classOutcomeUnknown, effectNone, nil},

	wire.CodeSessionExpired:           {classPermanent, effectExpired, ErrSessionExpired},
	wire.CodeUnknownSession:           {classPermanent, effectExpired, ErrSessionExpired},
	wire.CodeAuthFailed:               {classPermanent, effectNone, ErrNoAuth},
	wire.CodeSessionClosedRequireSASL: {classPermanent, effectNone, ErrNoAuth},
	wire.CodeInvalidACL:               {classPermanent, effectNone, ErrInvalidACL},
	wire.CodeBadArguments:             {classPermanent, effectNone, ErrBadArguments},
	wire.CodeUnimplemented:            {classPermanent, effectNone, ErrUnsupported},
	wire.CodeNotReadOnly:              {classPermanent, effectNone, ErrReadOnly},
	wire.CodeMarshallingError:         {classPermanent, effectNone, nil},
	wire.CodeRuntimeInconsistency:     {classPermanent, effectNone, nil},
	wire.CodeDataInconsistency:        {classPermanent, effectNone, nil},
	wire.CodeAPIError:                 {classPermanent, effectNone, nil},
	wire.CodeInvalidCallback:          {classPermanent, effectNone, nil},
	wire.CodeEphemeralOnLocalSession:  {classPermanent, effectNone, nil},
	wire.CodeNewConfigNoQuorum:        {classPermanent, effectNone, nil},
	wire.CodeReconfigInProgress:       {classPermanent, effectNone, nil},
	wire.CodeReconfigDisabled:         {classPermanent, effectNone, nil},
}

// codeError returns the error for a reply code: a sentinel if there is one, otherwise the code.
func codeError(code wire.Code) error {
	if code == wire.CodeOK {
		return nil
	}
	if err := replyCodes[code].err; err != nil {
		return err
	}
	return code
}

// busyError is a reply after which the request may be retried on the same connection.
type busyError struct{ code wire.Code }

func (e busyError) Error() string { return e.code.Error() }

// applyReplyCode drops the connection or marks the session as expired if code requires it. It returns the
// error to report for the request.
func (z *zkTransport) applyReplyCode(code wire.Code, write bool) error {
	if code == wire.CodeOK {
		return nil
	}

	reply := replyCodes[code]
	switch reply.effect {
	case effectReconnect:
		z.disconnect()
	case effectExpired:
		z.c.markEnded(ErrSessionExpired)
	}

	switch {
	case reply.class == classResult, reply.class == classPermanent:
		return codeError(code)
	case reply.class == classOutcomeUnknown && write:
		return errtext.New(ErrOutcomeUnknown, "%v; the write may have been applied", code)
	case reply.effect == effectReconnect:
		return errDisconnected
	}
	return busyError{code}
}

// multiFailureCode returns the code of the operation that failed a transaction, or CodeOK. In a failed transaction,
// earlier operations report CodeOK and later ones CodeRuntimeInconsistency.
func multiFailureCode(reply []byte) wire.Code {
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

// isZnodeError reports whether err concerns one znode only, so that work on other znodes can continue.
func isZnodeError(err error) bool {
	if code, ok := errors.AsType[wire.Code](err); ok {
		return replyCodes[code].class == classResult
	}
	return errors.Is(err, ErrNoNode) || errors.Is(err, ErrNoAuth)
}
