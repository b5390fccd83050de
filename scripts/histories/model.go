package histories

import (
	"fmt"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/zooctl/zooctl/internal/wire"
)

// znode is the state of one znode in the model that the Porcupine linearizability checker uses.
type znode struct {
	exists  bool
	version int32
	value   string
}

// expectedCode returns the result code that operation r must get in state z.
func (z znode) expectedCode(r *record) wire.Code {
	switch {
	case r.Kind == kindCreate && z.exists:
		return wire.CodeNodeExists
	case r.Kind == kindCreate:
		return wire.CodeOK
	case !z.exists:
		return wire.CodeNoNode
	case r.Version != -1 && r.Version != z.version && (r.Kind == kindSet || r.Kind == kindDelete || r.Kind == kindCheck):
		return wire.CodeBadVersion
	}
	return wire.CodeOK
}

// after returns the state after the successful write r.
func (z znode) after(r *record) znode {
	switch r.Kind {
	case kindCreate:
		return znode{exists: true, value: r.Value}
	case kindSet:
		return znode{exists: true, value: r.Value, version: z.version + 1}
	case kindDelete:
		return znode{}
	}
	return z
}

// nextStates returns the possible states after r, or nil if the result of r is impossible in state z.
func (z znode) nextStates(r *record) []any {
	code := z.expectedCode(r)
	switch {
	case r.Kind == kindSyncedRead:
		if r.Code != code || (code == wire.CodeOK && (r.Version != z.version || r.Value != z.value)) {
			return nil
		}
		return []any{z}
	case r.Outcome == outcomeUnknown:
		if code != wire.CodeOK {
			return []any{z}
		}
		return []any{z, z.after(r)}
	case r.Code != code:
		return nil
	case code != wire.CodeOK:
		return []any{z}
	}

	next := z.after(r)
	if r.Kind == kindSet && r.Made != next.version {
		return nil
	}
	return []any{next}
}

// model returns the Porcupine model of a single znode that initially does not exist.
func model() porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{znode{}} },
		Step: func(state, input, _ any) []any {
			z, _ := state.(znode)   // Init and nextStates return only znode values
			r, _ := input.(*record) // operationsByPath sets every Input to a *record
			return z.nextStates(r)
		},
		DescribeOperation: func(input, _ any) string {
			r, _ := input.(*record) // see above
			return fmt.Sprintf("%s %s v%d %s %s", r.Kind, r.Value, r.Version, r.Outcome, r.Code)
		},
		DescribeState: func(state any) string { return fmt.Sprintf("%+v", state) },
	}
	return m.ToModel()
}

// needsLinearizabilityCheck reports whether r takes part in the per-znode linearizability check.
func needsLinearizabilityCheck(r *record) bool {
	return slices.Contains([]kind{kindCreate, kindSet, kindDelete, kindCheck, kindSyncedRead}, r.Kind)
}

// operationsByPath converts a history to Porcupine operations, grouped by znode path.
func operationsByPath(h []record) map[string][]porcupine.Operation {
	all := map[string][]porcupine.Operation{}
	for _, r := range filterAndSortByCall(h, needsLinearizabilityCheck) {
		all[r.Path] = append(all[r.Path], porcupine.Operation{ClientId: r.Client, Input: r, Call: int64(r.Call), Return: int64(r.Return)})
	}
	return all
}

// checkTimeout limits Porcupine's search for one znode. A timeout counts as a failure.
const checkTimeout = time.Minute

// checkZnodes finds znodes whose operations are not linearizable, and calls draw for each.
func checkZnodes(h []record, draw func(path string, m porcupine.Model, info porcupine.LinearizationInfo)) []string {
	var violations []string
	m := model()
	for path, ops := range operationsByPath(h) {
		res, info := porcupine.CheckOperationsVerbose(m, ops, checkTimeout)
		if res != porcupine.Ok {
			violations = append(violations, fmt.Sprintf("znodes: %s: its %d operations are not linearizable (%s)", path, len(ops), res))
			draw(path, m, info)
		}
	}
	return violations
}
