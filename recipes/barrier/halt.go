package barrier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Members that halt agree on one verdict for their round: the first write to the ready znode. Each stays until
// there is a verdict, so a member that disappears earlier has died. It writes its data again when its command has
// succeeded.
const succeeded = recipelayout.ReadySucceeded // the verdict if all commands have; any other is the reason of the first failure

// EnterHalting is [Enter] for a member that halts at the first failure: if the command of a member fails, or a
// member that halts dies, [Member.Run] ends its own command and fails with [recipes.ErrHalted].
func EnterHalting(ctx context.Context, c *ops.Conn, path string, n int) (*Member, error) {
	return EnterWith(ctx, c, path, n, Options{Halt: true})
}

// peers are the members of a round that halt.
type peers struct {
	names map[string]string // by znode
}

func (m *Member) halts() bool { return m.peers != nil }

// nameOf returns the name that others see of a process with an id, which may be "".
func nameOf(id string) string { return cmp.Or(recipelayout.ClientName(id), recipes.Who()) }

// data returns the data of the member's znode.
func (m *Member) data() []byte {
	if m.halts() {
		return []byte(nameOf(m.id) + recipelayout.HaltMark)
	}
	return []byte(nameOf(m.id))
}

// watchVerdict returns a context that ends when the round has a verdict. Its cause is errSucceeded, an
// ErrHalted, or the reason why the verdict cannot be read.
func (m *Member) watchVerdict(ctx context.Context) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	if !m.halts() {
		return ctx, func() { end(nil) }
	}
	// A member that dies before this read goes unnoticed, so the read comes before the command.
	err := retryWhileUnreachable(ctx, func() (err error) {
		m.peers.names, _, err = m.haltingMembers(ctx)
		return err
	})
	done := make(chan struct{})
	go func() { // ends with ctx
		defer close(done)
		if err == nil {
			err = retryWhileUnreachable(ctx, func() error { return m.awaitVerdict(ctx) })
		}
		end(err)
	}()
	return ctx, func() {
		end(nil)
		<-done
	}
}

var errSucceeded = errors.New(succeeded)

// retryWhileUnreachable repeats f while the servers do not answer.
func retryWhileUnreachable(ctx context.Context, f func() error) error {
	return ops.Retry(ctx, ops.Unanswered, f)
}

// readMembers returns the znodes of the members by name, and the last transaction whose member is in the round.
//
// A member of an earlier release may have arrived unseen by the one that opened the barrier. If it halts, it would take
// the withdrawal of a surplus member for a death, so all are in. It stays until the verdict, so all members see it.
func (m *Member) readMembers(ctx context.Context) (all map[string]ops.Found, admitted int64, err error) {
	names, _, err := m.c.Children(ctx, m.path)
	if err != nil {
		return nil, 0, err
	}
	var nodes []string
	for _, name := range members(names) {
		nodes = append(nodes, ops.Join(m.path, name))
	}
	found, err := m.c.ReadAll(ctx, nodes, ops.Want{Data: true})
	all, admitted = make(map[string]ops.Found), m.admitted
	for i, f := range found {
		a := arrival{ops.Base(nodes[i]), f.Stat.Czxid}
		all[a.name] = f
		if a.admitsAll() && a.order < m.opened && strings.HasSuffix(string(f.Data), recipelayout.HaltMark) {
			admitted = m.opened
		}
	}
	return all, admitted, err
}

// haltingMembers returns the members of the round that halt, as their names by znode, and how many of them have
// succeeded.
func (m *Member) haltingMembers(ctx context.Context) (round map[string]string, done int, err error) {
	all, admitted, err := m.readMembers(ctx)
	round = make(map[string]string)
	for name, f := range all {
		if who, halts := strings.CutSuffix(string(f.Data), recipelayout.HaltMark); halts && f.Stat.Czxid <= admitted {
			round[name] = who
			done += int(min(f.Stat.Version, 1))
		}
	}
	return round, done, err
}

// awaitVerdict returns the verdict as an error. It gives the verdict itself if a member dies.
func (m *Member) awaitVerdict(ctx context.Context) error {
	for ctx.Err() == nil {
		names, _, left, err := m.c.ChildrenW(ctx, m.path)
		if err != nil {
			return err
		}
		data, stat, decided, err := m.c.GetW(ctx, m.readyPath())
		verdict, _ := parseReady(data, stat)
		switch {
		case err != nil:
			return err
		case verdict == succeeded:
			return errSucceeded
		case stat.Version > 0:
			return errtext.New(recipes.ErrHalted, "halted: %s", verdict)
		}
		gone := maps.Clone(m.peers.names)
		for _, name := range names {
			delete(gone, name)
		}
		for _, who := range gone {
			if err := m.writeVerdict(ctx, who+" has left before the end of the round"); err != nil {
				return err
			}
		}
		select {
		case <-left:
		case <-decided:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// writeVerdict gives the verdict, unless there is one.
func (m *Member) writeVerdict(ctx context.Context, verdict string) error {
	data := readyData(verdict, m.admitted)
	if verdict == succeeded {
		data = []byte(succeeded) // the releases compare all of it
	}
	_, err := m.c.Set(ctx, m.readyPath(), data, 0)
	if isConflict(err) {
		return nil
	}
	return err
}

// failure returns the verdict that the end of a command calls for, or "" for a success.
func (m *Member) failure(o runner.Outcome, interrupted bool) string {
	switch {
	case o.Code != 0:
		return fmt.Sprintf("the command of %s has failed with exit code %d", nameOf(m.id), o.Code)
	case interrupted: // its exit code says only that it has ended in order
		return fmt.Sprintf("the command of %s was interrupted", nameOf(m.id))
	}
	return ""
}

// report tells the members that halt how the command has ended. Each of its writes can be repeated.
func (m *Member) report(ctx context.Context, failure string) error {
	if failure != "" {
		return m.writeVerdict(ctx, failure)
	}
	if !m.halts() {
		return nil
	}
	if _, err := m.c.Set(ctx, m.node, m.data(), ops.Any); err != nil {
		return err
	}
	if _, done, err := m.haltingMembers(ctx); err != nil || done < len(m.peers.names) {
		return err
	}
	return m.writeVerdict(ctx, succeeded)
}

// reportEnd reports the end of the command. A member that halts then waits for the verdict, which ends round.
func (m *Member) reportEnd(ctx, round context.Context, failure string) error {
	err := retryWhileUnreachable(ctx, func() error { return m.report(ctx, failure) })
	if !m.halts() {
		return nil // the report is a favour to the others
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-round.Done():
	}
	if verdict := context.Cause(round); !errors.Is(verdict, errSucceeded) {
		return verdict
	}
	return nil
}
