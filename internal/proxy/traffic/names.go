package traffic

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// OpName returns the name of an opcode as traces and fault rules spell it, such as "getData". An unknown
// opcode N is named "opN".
func OpName(op wire.Op) string {
	if op == wire.OpCreateSession { // the same request also resumes a session
		return "connect"
	}
	if op.Requested() || op == wire.OpCheck {
		return op.String()
	}
	return "op" + strconv.Itoa(int(op))
}

// MultiOpName returns the name of an operation inside a multi or multiRead, such as "multi:create".
func MultiOpName(whole, part wire.Op) string { return OpName(whole) + ":" + OpName(part) }

// IsRead reports whether op reads znodes.
func IsRead(op wire.Op) bool {
	switch op {
	case wire.OpExists, wire.OpGetData, wire.OpGetACL, wire.OpGetChildren, wire.OpGetChildren2, wire.OpGetEphemerals, wire.OpGetAllChildrenNumber:
		return true
	}
	return false
}

// IsWrite reports whether op changes znodes. It is false for a multi, whose operations must be checked
// individually.
func IsWrite(op wire.Op) bool {
	return op.IsWrite() && op != wire.OpSync && op != wire.OpCloseSession && op != wire.OpMulti
}

// codeNames maps error codes to the names of the Java client's exceptions, which other clients also use.
var codeNames = map[wire.Code]string{
	wire.CodeSystemError: "SystemError", wire.CodeRuntimeInconsistency: "RuntimeInconsistency",
	wire.CodeDataInconsistency: "DataInconsistency", wire.CodeConnectionLoss: "ConnectionLoss",
	wire.CodeMarshallingError: "MarshallingError", wire.CodeUnimplemented: "Unimplemented",
	wire.CodeOperationTimeout: "OperationTimeout", wire.CodeBadArguments: "BadArguments", wire.CodeUnknownSession: "UnknownSession",
	wire.CodeNewConfigNoQuorum: "NewConfigNoQuorum", wire.CodeReconfigInProgress: "ReconfigInProgress", wire.CodeAPIError: "APIError",
	wire.CodeNoNode: "NoNode", wire.CodeNoAuth: "NoAuth", wire.CodeBadVersion: "BadVersion",
	wire.CodeNoChildrenForEphemerals: "NoChildrenForEphemerals", wire.CodeNodeExists: "NodeExists", wire.CodeNotEmpty: "NotEmpty",
	wire.CodeSessionExpired: "SessionExpired", wire.CodeInvalidCallback: "InvalidCallback", wire.CodeInvalidACL: "InvalidACL",
	wire.CodeAuthFailed: "AuthFailed", wire.CodeSessionMoved: "SessionMoved", wire.CodeNotReadOnly: "NotReadOnly",
	wire.CodeEphemeralOnLocalSession: "EphemeralOnLocalSession", wire.CodeNoWatcher: "NoWatcher", wire.CodeRequestTimeout: "RequestTimeout",
	wire.CodeReconfigDisabled: "ReconfigDisabled", wire.CodeSessionClosedRequireSASL: "SessionClosedRequireAuth",
	wire.CodeQuotaExceeded: "QuotaExceeded", wire.CodeThrottled: "Throttled",
}

// CodeName returns "ok", the name of a known error, or the code as a number.
func CodeName(code wire.Code) string {
	if code == wire.CodeOK {
		return "ok"
	}
	if name, ok := codeNames[code]; ok {
		return name
	}
	return strconv.Itoa(int(code))
}

// CodeNames returns the sorted names of all known error codes.
func CodeNames() []string { return slices.Sorted(maps.Values(codeNames)) }

// CodeByName looks up an error code by name, ignoring case.
func CodeByName(name string) (wire.Code, bool) {
	for code, known := range codeNames {
		if strings.EqualFold(name, known) {
			return code, true
		}
	}
	return 0, false
}

// EventName returns the Java client's name for an event type.
func EventName(t wire.EventType) string {
	switch t {
	case wire.EventNodeCreated:
		return "NodeCreated"
	case wire.EventNodeDeleted:
		return "NodeDeleted"
	case wire.EventNodeDataChanged:
		return "NodeDataChanged"
	case wire.EventNodeChildrenChanged:
		return "NodeChildrenChanged"
	}
	return "event" + strconv.Itoa(int(t))
}

func createMode(flags int32) string {
	modes := [...]string{"", "ephemeral", "sequential", "ephemeral sequential", "container", "ttl", "ttl sequential"}
	if flags < 0 || int(flags) >= len(modes) {
		return "flags " + strconv.Itoa(int(flags))
	}
	return modes[flags]
}
