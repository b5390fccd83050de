package barrier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// A halting member of a double barrier (Options.Halt) stops its command as soon as any member fails. The
// halting members agree on the outcome of their round, called the verdict. It is stored in the barrier's
// "ready" znode, and the first write wins. Each halting member keeps its own znode until there is a verdict,
// so a member that disappears earlier has crashed. A member signals that its command succeeded by rewriting
// its own znode, which increments the version.
const verdictSucceeded = recipelayout.ReadySucceeded // any other verdict describes the first failure

// leftEarly follows a member's name in a verdict.
const leftEarly = " has left before the end of the round"

func (m *Member) isHalting() bool { return m.peers != nil }

// displayName returns the name under which other members see this process. id may be "".
func displayName(id string) string { return cmp.Or(recipelayout.ClientName(id), recipes.Who()) }

// nodeData returns the data of the member's znode.
func (m *Member) nodeData() []byte {
	if m.isHalting() {
		return []byte(displayName(m.id) + recipelayout.HaltOnFailureSuffix)
	}
	return []byte(displayName(m.id))
}

// watchVerdict returns a context that is canceled when the round has a verdict. Its cause is errRoundSucceeded, an
// ErrHalted, or the error from reading the verdict.
func (m *Member) watchVerdict(ctx context.Context) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	if !m.isHalting() {
		return ctx, func() { end(nil) }
	}

	// List the peers before the command starts, because a crashed peer's name can no longer be read.
	err := ops.Retry(ctx, ops.Unanswered, func() error { return m.findPeers(ctx) })

	done := make(chan struct{})
	go func() { // exits when ctx is done
		defer close(done)
		for err == nil {
			err = ops.Retry(ctx, ops.Unanswered, func() error { return m.checkVerdict(ctx) })
		}
		end(err)
	}()

	return ctx, func() {
		end(nil)
		<-done
	}
}

var errRoundSucceeded = errors.New(verdictSucceeded)

// haltingMembers returns the round's halting members among names, as a map from znode name to display name.
// It also counts the round's members in the same way as formatHaltingCount.
func (m *Member) haltingMembers(ctx context.Context, names []string) (round map[string]string, count int, err error) {
	var nodes []string
	for _, name := range memberNames(names) {
		nodes = append(nodes, ops.Join(m.path, name))
	}

	found, err := m.conn.ReadAll(ctx, nodes, ops.Want{Data: true})
	round = make(map[string]string)
	for i, f := range found {
		name := ops.Base(nodes[i])
		if who, halts := recipelayout.ParseBarrierMember(f.Data); halts && f.Stat.Czxid <= m.admittedZxid {
			round[name] = who
		}
		if isHaltingName(name) && !errors.Is(f.Err, ops.ErrNoNode) && f.Stat.Czxid <= m.admittedZxid {
			count++
		}
	}
	return round, count, err
}

// checkVerdict returns the verdict as an error. If there is none yet, it writes the verdict if it can, waits
// for a change and returns nil.
func (m *Member) checkVerdict(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // releases the watches

	data, stat, verdictChanged, err := m.conn.GetW(ctx, m.readyPath())
	switch verdict, _ := parseReady(data, stat); {
	case err != nil:
		return err
	case verdict == verdictSucceeded:
		return errRoundSucceeded
	case stat.Version > 0:
		return errtext.New(recipes.ErrHalted, "halted: %s", verdict)
	}

	names, _, membersChanged, err := m.conn.ChildrenW(ctx, m.path)
	if err != nil {
		return err
	}

	gone := maps.Clone(m.peers.names)
	for _, name := range names {
		delete(gone, name)
	}
	for _, who := range gone {
		return m.writeVerdict(ctx, who+leftEarly)
	}
	if m.peers.incomplete {
		return m.writeVerdict(ctx, "a member"+leftEarly)
	}

	var progressed <-chan ops.Event
	if m.peers.supervising {
		if progressed, err = m.watchProgress(ctx); err != nil {
			return err
		}
	}

	select {
	case <-membersChanged:
	case <-verdictChanged:
	case <-progressed:
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

// writeVerdict stores the verdict, unless another has already been stored.
func (m *Member) writeVerdict(ctx context.Context, verdict string) error {
	data := formatReady(verdict, m.admittedZxid)
	if verdict == verdictSucceeded {
		data = []byte(verdictSucceeded) // success is stored without the admitted zxid
	}
	_, err := m.conn.Set(ctx, m.readyPath(), data, 0)
	if isConflict(err) {
		return nil
	}
	return err
}

// failureVerdict returns the verdict for a failed command, or "" if the command succeeded.
func (m *Member) failureVerdict(o runner.Outcome, interrupted bool) string {
	switch {
	case o.Code != 0:
		return fmt.Sprintf("the command of %s has failed with exit code %d", displayName(m.id), o.Code)
	case interrupted: // an interrupted command that exits with 0 has not necessarily finished its work
		return fmt.Sprintf("the command of %s was interrupted", displayName(m.id))
	}
	return ""
}

// publishResult makes the command's result visible to the halting members. failure is "" if the command
// succeeded. publishResult is safe to retry.
func (m *Member) publishResult(ctx context.Context, failure string) error {
	if failure != "" {
		return m.writeVerdict(ctx, failure)
	}
	if !m.isHalting() {
		return nil
	}
	_, err := m.conn.Set(ctx, m.node, m.nodeData(), ops.Any)
	return err
}

// publishAndAwaitVerdict publishes the command's result. A halting member then waits until round, the context
// from watchVerdict, is canceled, and returns an error unless the round succeeded.
func (m *Member) publishAndAwaitVerdict(ctx, round context.Context, failure string) error {
	err := ops.Retry(ctx, ops.Unanswered, func() error { return m.publishResult(ctx, failure) })
	if !m.isHalting() {
		return nil // best effort: only other members use the report
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}

	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-round.Done():
	}
	if verdict := context.Cause(round); !errors.Is(verdict, errRoundSucceeded) {
		return verdict
	}
	return nil
}
