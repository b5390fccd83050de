//go:build linux || darwin

package costtest

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// This file has the scenarios for commands that inspect many recipes.

// thousandRecipes returns a scenario with 1,000 recipes below root. Each has the znodes in layout, which are
// separated by spaces.
func thousandRecipes(layout string) scenario {
	return func(f *fleet) {
		writes := []ops.Op{ops.CreateOp(root, nil, ops.CreateOptions{})}
		for i := range 1000 {
			path := fmt.Sprint(root, "/", i)
			writes = append(writes, ops.CreateOp(path, nil, ops.CreateOptions{}))
			for name := range strings.FieldsSeq(layout) {
				writes = append(writes, ops.CreateOp(ops.Join(path, name), nil, ops.CreateOptions{}))
			}
		}

		for _, batch := range f.w.Operator.Batches(writes) {
			f.w.Must(f.w.Operator.Commit(f.ctx, batch))
		}
		allAtOnce(f)
	}
}

// Layouts for thousandRecipes.
const (
	heldLock     = "lock-0000000000"
	waitingQueue = "entries taken entries/entry-100-0000000000 entries/entry-100-0000000001"
	busyQueue    = waitingQueue + " taken/entry-100-0000000000 delayed workers workers/w dead dead/letter-0000000000"
)
