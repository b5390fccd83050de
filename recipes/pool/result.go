package pool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Result describes a finished task, which is either done (successful) or dead (permanently failed or
// canceled).
type Result struct {
	Task  string `json:"task" yaml:"task"`
	State string `json:"state" yaml:"state"` // "done" or "dead"

	// Code is the exit code of the attempt that finished the task. It is 0 if no attempt did, as after [Cancel].
	Code int `json:"code" yaml:"code"`
	// Why is the failure reason of a dead task.
	Why string `json:"why,omitempty" yaml:"why,omitempty"`
	// Tries is the number of failed and successful attempts. Postponed runs do not count.
	Tries int `json:"tries" yaml:"tries"`
	// Worker is the worker that the task was assigned to when it finished, if any.
	Worker string `json:"worker,omitempty" yaml:"worker,omitempty"`
	// Ended is when the result was stored, on the server clock.
	Ended time.Time `json:"ended" yaml:"ended"`
	// Took is the duration of the attempt that finished the task, or 0 if none did. JSON has it in nanoseconds.
	// If a running task is canceled, its worker adds Took and Output after the command has exited.
	Took time.Duration `json:"took" yaml:"took"`
	// Cut is the number of output bytes discarded before Output.
	Cut int64 `json:"cut,omitempty" yaml:"cut,omitempty"`
	// Output is the tail of the task's output.
	Output []byte `json:"-" yaml:"-"`
	// Payload is kept only for a dead task, so that the task can be revived.
	Payload []byte `json:"-" yaml:"-"`

	desc descriptor
	zxid int64 // the transaction that stored the result
}

// resultHeader is the first line of a result's znode, as JSON. The payload, if the task is dead,
// and the output follow.
type resultHeader struct {
	Order   descriptor    `json:"order"` // the task's descriptor, including the failure count and reason
	Code    int           `json:"code,omitempty"`
	Worker  string        `json:"worker,omitempty"`
	Took    time.Duration `json:"took,omitempty"`
	Cut     int64         `json:"cut,omitempty"`
	Payload int           `json:"payload,omitempty"` // payload length in bytes
}

func (h resultHeader) encode(payload, output []byte) []byte {
	h.Payload = len(payload)
	return bytes.Join([][]byte{marshalJSON(h), []byte("\n"), payload, output}, nil)
}

// parseResult decodes f, the contents of the result znode at path.
func parseResult(path string, f ops.Found) (Result, error) {
	var e resultHeader
	head, body, found := bytes.Cut(f.Data, []byte("\n"))
	if err := json.Unmarshal(head, &e); err != nil || !found || e.Payload < 0 || e.Payload > len(body) {
		return Result{}, errtext.New(recipes.ErrBadData, "%s is not the result of a task", path)
	}

	r := Result{
		Task:    ops.Base(path),
		State:   ops.Base(ops.Parent(path)),
		Code:    e.Code,
		Tries:   e.Order.Failed,
		Worker:  recipelayout.WorkerName(e.Worker),
		Ended:   f.Stat.Created(),
		Took:    e.Took,
		Cut:     e.Cut,
		Output:  body[e.Payload:],
		Payload: body[:e.Payload],
		desc:    e.Order,
		zxid:    f.Stat.Czxid,
	}
	if r.State == doneDir {
		r.Tries++
	} else {
		r.Why = e.Order.Why
	}
	return r, nil
}

// readResults reads the result znodes at the given paths. For a missing znode, it returns a Result in which
// only Task is set.
func (p pool) readResults(ctx context.Context, nodes []string) ([]Result, error) {
	found, err := p.conn.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}

	list := make([]Result, len(nodes))
	for i, node := range nodes {
		switch f := found[i]; {
		case errors.Is(f.Err, ops.ErrNoNode):
			list[i].Task = ops.Base(node)
		case f.Err != nil:
			return nil, &ops.Error{Op: "get", Path: node, Err: f.Err}
		default:
			if list[i], err = parseResult(node, f); err != nil {
				return nil, err
			}
		}
	}
	return list, nil
}

// existingResults is like readResults, but omits missing results.
func (p pool) existingResults(ctx context.Context, nodes []string) ([]Result, error) {
	list, err := p.readResults(ctx, nodes)
	return slices.DeleteFunc(list, func(r Result) bool { return r.State == "" }), err
}

// resultPaths returns the paths of all result znodes under dirs, each of which is doneDir or deadDir.
func (p pool) resultPaths(ctx context.Context, dirs ...string) ([]string, error) {
	var nodes []string
	for _, dir := range dirs {
		names, err := p.children(ctx, dir)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, p.subpaths(dir, names)...)
	}
	return nodes, nil
}

// allResults returns all results under dirs, each of which is doneDir or deadDir, in submission order.
func (p pool) allResults(ctx context.Context, dirs ...string) ([]Result, error) {
	nodes, err := p.resultPaths(ctx, dirs...)
	if err != nil {
		return nil, err
	}
	list, err := p.existingResults(ctx, nodes)
	slices.SortFunc(list, func(a, b Result) int {
		return cmp.Or(cmp.Compare(a.desc.Since, b.desc.Since), strings.Compare(a.Task, b.Task))
	})
	return list, err
}

// Forget deletes results. It skips results that are already gone, and leaves a newer result with the same
// task ID alone. After a connection loss, it retries for up to the session timeout. The first n results in list are
// gone, even if err is not nil.
func Forget(ctx context.Context, c *ops.Conn, path string, list []Result) (n int, err error) {
	p := newPool(c, path)
	for batch := range slices.Chunk(list, 2*assignBatchSize) {
		isBriefOutage := reread.ForOneSessionTimeout(c, ops.Unanswered)
		retryable := func(err error) bool { return errors.Is(err, ops.ErrNoNode) || isBriefOutage(err) }
		if err := ops.Retry(ctx, retryable, func() error { return p.deleteResults(ctx, batch) }); err != nil {
			return n, err
		}
		n += len(batch)
	}
	return n, nil
}

// deleteResults deletes the results in batch in one transaction, skipping those that were already deleted or
// replaced.
func (p pool) deleteResults(ctx context.Context, batch []Result) error {
	var nodes []string
	for _, r := range batch {
		nodes = append(nodes, p.subpath(r.State, r.Task))
	}
	found, err := p.conn.ReadAll(ctx, nodes, ops.Want{Stat: true})
	if err != nil {
		return err
	}

	var all []wire.MultiOp
	seen := make(map[string]bool)
	for i, f := range found {
		replaced := f.Err == nil && batch[i].zxid != 0 && batch[i].zxid != f.Stat.Czxid
		if !errors.Is(f.Err, ops.ErrNoNode) && !replaced && !seen[nodes[i]] {
			all, seen[nodes[i]] = append(all, txn.Delete(nodes[i])), true
		}
	}

	if len(all) > 0 {
		_, err = p.conn.Multi(ctx, all)
	}
	return err
}
