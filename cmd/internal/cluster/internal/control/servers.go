package control

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster"
)

// serverChange describes a request that injects a server fault, such as "kill", or undoes one, such as
// "start".
type serverChange struct {
	apply   func(*localcluster.Cluster, context.Context, []string) (localcluster.Status, error)
	isFault bool // injects a fault; such a request fails if it affects no server
}

var serverChanges = map[string]serverChange{
	"kill":    {(*localcluster.Cluster).Kill, true},
	"restart": {(*localcluster.Cluster).Restart, true},
	"pause":   {(*localcluster.Cluster).Pause, true},
	"start":   {(*localcluster.Cluster).Start, false},
	"resume":  {(*localcluster.Cluster).Resume, false},
	"isolate": {func(c *localcluster.Cluster, ctx context.Context, servers []string) (localcluster.Status, error) {
		return c.Isolate(ctx, servers, localcluster.CutOptions{})
	}, true},
	"heal": {func(c *localcluster.Cluster, ctx context.Context, _ []string) (localcluster.Status, error) {
		return c.Heal(ctx)
	}, false},
}

func sharedEnsembleError(message string) error {
	return &replyError{Code: exit.NotNow, Message: message, Hint: "parallel tests that disturb servers each need their own ensemble: send another up request"}
}

func (c *controller) changeServers(ctx context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	e, change := s.ensemble, serverChanges[r.Op]
	if change.isFault && len(c.scopesOn(e)) > 1 {
		return nil, sharedEnsembleError(r.Op + " would disturb another scope that is open on this ensemble")
	}

	selectors := make([]string, len(r.Servers))
	for i, server := range r.Servers {
		selectors[i] = string(server)
	}
	before, err := e.cluster.Status(ctx)
	if err != nil {
		return nil, err
	}

	if change.isFault {
		e.closeAdmin()
		e.faultOwner, s.statesBeforeRepair = s, nil
	}
	after, err := change.apply(e.cluster, ctx, selectors)
	if err != nil {
		return nil, err
	}

	line, affected := strings.TrimSpace(r.Op+" "+strings.Join(selectors, " ")), changedServers(before.Nodes, after.Nodes)
	if change.isFault && len(affected) == 0 {
		return nil, &replyError{Code: exit.NotFound, Message: fmt.Sprintf("%s has changed no server; the ensemble has %d", line, len(e.servers))}
	}
	affected = append(affected, s.takeRepaired(r.Op, selectors)...)
	s.addToHistory("%s: servers %v", line, affected)
	return jsonObject{"servers": affected}, nil
}

// changedServers returns the IDs of the servers that exited, started, paused, resumed, became isolated or are
// no longer isolated.
func changedServers(before, after []localcluster.NodeStatus) []int {
	type condition struct {
		pid              int
		paused, isolated bool
	}
	conditionOf := func(n localcluster.NodeStatus) condition {
		return condition{n.PID, n.State == "paused", len(n.CutTo) == len(after)-1}
	}

	changed := []int{}
	for i, n := range after {
		if conditionOf(n) != conditionOf(before[i]) {
			changed = append(changed, n.ID)
		}
	}
	return changed
}

// repairServers heals all links and resumes or starts all servers, if this scope's test has injected server
// faults.
func (s *scope) repairServers(ctx context.Context) error {
	e := s.ensemble
	if e.faultOwner != s {
		return nil
	}

	e.closeAdmin()
	before, err := e.cluster.Status(ctx)
	if err != nil {
		return err
	}

	if _, err := e.cluster.Heal(ctx); err != nil {
		return err
	}
	if _, err := e.cluster.Start(ctx, []string{"all"}); err != nil {
		return err
	}

	e.faultOwner, s.statesBeforeRepair = nil, before.Nodes
	return nil
}

// takeRepaired returns the IDs of the servers that op ("start", "resume" or "heal") would have changed if
// repairServers had not already repaired them. Each server is returned only once. selectors limits the result
// only if all its elements are server IDs.
//
// The servers are repaired as soon as a test finishes, before its teardown code runs. Without this function,
// teardown code that restarts a killed server would be told that no server was affected.
func (s *scope) takeRepaired(op string, selectors []string) (ids []int) {
	onlyIDs := len(selectors) > 0 && strings.Trim(strings.Join(selectors, ""), "0123456789") == ""
	s.statesBeforeRepair = slices.DeleteFunc(s.statesBeforeRepair, func(n localcluster.NodeStatus) bool {
		paused, isolated := n.State == "paused", len(n.CutTo) > 0 && len(n.CutTo) == len(s.ensemble.servers)-1
		undone := map[string]bool{"start": n.State == "killed", "resume": paused, "heal": paused || isolated}[op]
		if !undone || (onlyIDs && !slices.Contains(selectors, strconv.Itoa(n.ID))) {
			return false
		}
		ids = append(ids, n.ID)
		return true
	})
	return ids
}
