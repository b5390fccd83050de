package chaos

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/localcluster"
)

// rolePollInterval is how often the servers' roles are polled.
const rolePollInterval = 50 * time.Millisecond

// finalPollTimeout limits the last poll, at the end of a run.
const finalPollTimeout = 2 * time.Second

// Event records the start or end of a fault, or a leader election.
type Event struct {
	Time time.Time
	Text string
}

// Report summarizes a [Run].
type Report struct {
	Events            []Event // in chronological order
	Faults, Elections int
	Err               error // the error that stopped fault injection early, if any
}

// Run injects scheduled faults in the background and records leader elections.
type Run struct {
	cluster *localcluster.Cluster
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	wasLeader map[int]bool // whether each server was the leader at its last poll

	mu     sync.Mutex
	report Report
}

// Start runs a schedule against c. It waits for the first fault to take effect, so that even a short command
// under test encounters a fault. status is the status of the ready cluster.
func Start(ctx context.Context, c *localcluster.Cluster, status localcluster.Status, schedule iter.Seq[Round]) *Run {
	ctx, cancel := context.WithCancel(ctx)

	r := &Run{cluster: c, cancel: cancel, wasLeader: make(map[int]bool)}
	for _, n := range status.Nodes {
		r.wasLeader[n.ID] = n.State == "leader"
	}

	first := make(chan struct{})
	onInjected := sync.OnceFunc(func() { close(first) })
	r.wg.Go(func() { // runs until ctx is done or a round fails
		defer onInjected()
		for round := range schedule {
			if err := r.runRound(ctx, round, onInjected); err != nil {
				if ctx.Err() == nil {
					r.report.Err = err
				}
				return
			}
		}
	})

	r.wg.Go(func() {
		for await.Sleep(ctx, rolePollInterval) {
			r.recordLeaders(ctx)
		}
	})

	<-first
	return r
}

// Stop stops the schedule and returns the report. It does not revert an active fault.
func (r *Run) Stop() Report {
	r.cancel()
	r.wg.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), finalPollTimeout)
	defer cancel()
	r.recordLeaders(ctx) // catch an election that happened after the last poll
	return r.report
}

// runRound injects the faults of one round, reverts them, and waits for the rest period. It calls onInjected
// after each fault. It returns an error if a step fails or ctx is done.
func (r *Run) runRound(ctx context.Context, round Round, onInjected func()) error {
	roles, err := r.awaitRoles(ctx)
	if err != nil {
		return err
	}

	for _, f := range round.Faults {
		resolved := f
		resolved.Servers = nil
		for _, role := range f.Servers {
			resolved.Servers = append(resolved.Servers, roles[role])
		}

		r.recordEvent(fmt.Sprintf("%v for %v (server %s)", f, f.Lasts, strings.Join(resolved.Servers, ", ")), &r.report.Faults)
		if _, err := Inject(ctx, r.cluster, resolved); err != nil {
			return fmt.Errorf("%v: %w", f, err)
		}
		onInjected()
		if !await.Sleep(ctx, f.Lasts) {
			return ctx.Err()
		}
	}

	r.recordEvent("the fault ends", nil)
	if err := Mend(ctx, r.cluster, round); err != nil {
		return err
	}
	r.recordEvent("all servers serve", nil)

	await.Sleep(ctx, round.Rest)
	return ctx.Err()
}

// awaitRoles waits until all servers are healthy and returns their IDs by role. The command under test may
// have injected its own fault, and adding another could break the quorum.
func (r *Run) awaitRoles(ctx context.Context) (map[string]string, error) {
	for {
		status, err := r.cluster.Status(ctx)
		if err != nil {
			return nil, err
		}
		if roles := rolesOf(status); roles != nil {
			return roles, nil
		}
		if !await.Sleep(ctx, rolePollInterval) {
			return nil, ctx.Err()
		}
	}
}

// rolesOf returns the server IDs by role. It returns nil unless there is one leader, all other servers are
// followers, and no link has a fault.
func rolesOf(status localcluster.Status) map[string]string {
	roles := make(map[string]string)
	followers := 0
	for _, n := range status.Nodes {
		switch {
		case n.Faults() != "":
			return nil
		case n.State == "leader":
			roles["leader"] = strconv.Itoa(n.ID)
		case n.State == "follower":
			roles[Follower(followers)] = strconv.Itoa(n.ID)
			followers++
		}
	}
	if roles["leader"] == "" || followers != len(status.Nodes)-1 {
		return nil
	}
	return roles
}

// recordLeaders records the servers that have become leader since the last poll.
func (r *Run) recordLeaders(ctx context.Context) {
	status, err := r.cluster.Status(ctx)
	if err != nil {
		return // runRound also queries the status, and reports a persistent failure
	}
	for _, n := range status.Nodes {
		if n.State == "paused" || n.State == "unreachable" {
			continue // it may still be the leader when it responds again
		}
		leads := n.State == "leader"
		if leads && !r.wasLeader[n.ID] {
			r.recordEvent(fmt.Sprintf("server %d is elected leader", n.ID), &r.report.Elections)
		}
		r.wasLeader[n.ID] = leads
	}
}

// recordEvent adds an event to the report and increments *count, unless count is nil.
func (r *Run) recordEvent(text string, count *int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Events = append(r.report.Events, Event{time.Now(), text})
	if count != nil {
		*count++
	}
}
