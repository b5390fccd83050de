package fault

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

// opcodeVariants maps an operation to the other opcodes that client libraries may use for the same API call.
var opcodeVariants = map[wire.Op][]wire.Op{
	wire.OpCreate:      {wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL},
	wire.OpGetChildren: {wire.OpGetChildren2},
	wire.OpSetWatches:  {wire.OpSetWatches2},
}

// commandNames maps zooctl and zkCli.sh command names to operations.
var commandNames = map[string]wire.Op{
	"get": wire.OpGetData, "set": wire.OpSetData, "ls": wire.OpGetChildren, "rm": wire.OpDelete, "stat": wire.OpExists,
}

// filterOperations returns the opcodes that a fault rule may refer to and for which test returns true.
func filterOperations(test func(wire.Op) bool) (ops []wire.Op) {
	for op := wire.OpCloseSession; op <= wire.OpWhoAmI; op++ {
		if (op.Requested() || op == wire.OpCheck || op == wire.OpCreateSession) && test(op) {
			ops = append(ops, op)
		}
	}
	return ops
}

// operationsNamed returns the operations that a name in a rule stands for, or nil if the name is unknown.
func operationsNamed(name string) []wire.Op {
	name = strings.ToLower(name)
	switch name {
	case "read":
		return filterOperations(traffic.IsRead)
	case "write":
		return filterOperations(func(op wire.Op) bool { return traffic.IsWrite(op) && op != wire.OpReconfig })
	}

	if op, ok := commandNames[name]; ok {
		name = op.String()
	}
	ops := filterOperations(func(op wire.Op) bool { return strings.EqualFold(traffic.OpName(op), name) })
	if ops == nil {
		return nil
	}
	return append(ops, opcodeVariants[ops[0]]...)
}

func operationNames() []string {
	var names []string
	for _, op := range filterOperations(func(wire.Op) bool { return true }) {
		names = append(names, traffic.OpName(op))
	}
	slices.Sort(names)
	return append([]string{"read", "write"}, names...)
}

func hasNoPath(op wire.Op) bool {
	switch op {
	case wire.OpCreateSession, wire.OpCloseSession, wire.OpPing, wire.OpAuth, wire.OpSASL, wire.OpWhoAmI,
		wire.OpSetWatches, wire.OpSetWatches2, wire.OpReconfig:
		return true
	}
	return false
}
