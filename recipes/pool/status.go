package pool

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/container"
)

// Status holds a pool's workers and the number of tasks in each state.
type Status struct {
	Leader  string         `json:"leader,omitempty" yaml:"leader,omitempty"` // the worker that is the dispatcher
	Waiting int            `json:"waiting" yaml:"waiting"`                   // tasks without a worker
	Ready   int            `json:"ready" yaml:"ready"`                       // tasks that are assigned but not started
	Running int            `json:"running" yaml:"running"`
	Done    int            `json:"done" yaml:"done"`
	Dead    int            `json:"dead" yaml:"dead"`
	Workers []WorkerStatus `json:"workers" yaml:"workers"`
	Ends    int64          `json:"-" yaml:"-"` // total number of results ever stored, including deleted ones
}

// WorkerStatus is the state of a worker.
type WorkerStatus struct {
	Name  string   `json:"name" yaml:"name"`
	Host  string   `json:"host" yaml:"host"`
	Pid   int      `json:"pid" yaml:"pid"`
	Slots int      `json:"slots" yaml:"slots"`
	Tags  []string `json:"tags,omitempty" yaml:"tags,omitempty"`
	Drain bool     `json:"drain,omitempty" yaml:"drain,omitempty"` // the worker takes no more tasks

	// Failing means that the worker is backing off, because tasks that failed on it succeeded elsewhere, or that it
	// is paused, because [WorkerOptions.Health] fails.
	Failing bool `json:"failing,omitempty" yaml:"failing,omitempty"`

	Running int       `json:"running" yaml:"running"`
	Ready   int       `json:"ready" yaml:"ready"` // tasks that are assigned but not started
	Since   time.Time `json:"since" yaml:"since"` // when the worker joined the pool
}

// Look returns the current status of the pool at path.
func Look(ctx context.Context, c *ops.Conn, path string) (Status, error) {
	p, err := inspectPool(ctx, c, path)
	if err != nil {
		return Status{}, err
	}

	stats, err := container.Stats(ctx, c, p.subpath(waitingDir), p.subpath(doneDir), p.subpath(deadDir))
	if err != nil {
		return Status{}, err
	}
	s := Status{Waiting: int(stats[0].NumChildren), Done: int(stats[1].NumChildren), Dead: int(stats[2].NumChildren)}
	for _, stat := range stats[1:] {
		s.Ends += (int64(stat.Cversion) + int64(stat.NumChildren)) / 2 // Cversion counts deletions as well as creations
	}

	if s.Leader, err = p.dispatcherName(ctx); err != nil {
		return Status{}, err
	}

	names, err := p.children(ctx, workersDir)
	if err != nil {
		return Status{}, err
	}

	list, err := p.listAssigned(ctx)
	if err == nil {
		list, err = p.readDescriptors(ctx, list)
	}
	if err != nil {
		return Status{}, err
	}

	running, ready := make(map[string]int), make(map[string]int)
	for _, e := range list {
		if e.started() {
			running[e.worker]++
			s.Running++
		} else {
			ready[e.worker]++
			s.Ready++
		}
	}

	found, err := c.ReadAll(ctx, p.subpaths(workersDir, names), ops.Want{Data: true})
	s.Workers = []WorkerStatus{}
	for i, f := range found {
		profile, parseErr := parseProfile(f.Data)
		if f.Err != nil || parseErr != nil {
			continue // the worker has just exited
		}
		s.Workers = append(s.Workers, WorkerStatus{
			Name:    recipelayout.WorkerName(names[i]),
			Host:    profile.Host,
			Pid:     profile.Pid,
			Slots:   profile.Slots,
			Tags:    profile.Tags,
			Drain:   profile.Drain,
			Failing: profile.Failing,
			Running: running[names[i]],
			Ready:   ready[names[i]],
			Since:   f.Stat.Created(),
		})
	}
	return s, err
}

// dispatcherName returns the name of the elected worker, or "" if there is none.
func (p pool) dispatcherName(ctx context.Context) (string, error) {
	names, err := p.children(ctx, electionDir)
	if err != nil {
		return "", err
	}

	candidates, _ := recipelayout.ParseLockQueue(names) // nobody is elected if their order is lost
	if len(candidates) == 0 {
		return "", nil
	}

	data, _, err := p.conn.Get(ctx, p.subpath(electionDir, candidates[0].Name))
	if errors.Is(err, ops.ErrNoNode) {
		err = nil
	}
	return recipelayout.WorkerName(string(data)), err
}

// States returns the names of all task states, in lifecycle order.
func States() []string { return []string{"waiting", "ready", "running", "done", "dead"} }

// Line summarizes one task. It is one row of the listing that [List] returns.
type Line struct {
	Task     string   `json:"task" yaml:"task"`
	State    string   `json:"state" yaml:"state"`
	Worker   string   `json:"worker,omitempty" yaml:"worker,omitempty"`
	Priority int      `json:"priority" yaml:"priority"`
	Tags     []string `json:"tags,omitempty" yaml:"tags,omitempty"`
	After    []string `json:"after,omitempty" yaml:"after,omitempty"` // tasks that must be done first
	Failed   int      `json:"failed" yaml:"failed"`                   // number of failed attempts
	Why      string   `json:"why,omitempty" yaml:"why,omitempty"`     // reason for the last failure

	// Changed is when the task last changed its state or its worker.
	Changed time.Time `json:"changed" yaml:"changed"`
	// Input is the start of Payload, as one line.
	Input string `json:"input,omitempty" yaml:"input,omitempty"`
	// Payload is set for a dead task, and by [ReadInputs] for an unfinished one.
	Payload []byte `json:"-" yaml:"-"`
	// Problem says why [ReadInputs] could not read the payload.
	Problem string `json:"problem,omitempty" yaml:"problem,omitempty"`
}

// maxInputPreview limits the number of payload characters in [Line.Input].
const maxInputPreview = 200

// List returns the tasks that are in any of the given [States]. Unfinished tasks come first, in scheduling
// order, followed by the finished ones.
func List(ctx context.Context, c *ops.Conn, path string, states []string) ([]Line, error) {
	for _, s := range states {
		if !slices.Contains(States(), s) {
			return nil, errtext.New(recipes.ErrBadData, "%q is not a task state: expected one of %s", s, strings.Join(States(), ", "))
		}
	}

	p, err := inspectPool(ctx, c, path)
	if err != nil {
		return nil, err
	}
	list, err := p.unfinishedTasks(ctx)
	if err != nil {
		return nil, err
	}

	var lines []Line
	for _, e := range list {
		l := Line{Task: e.id, State: "ready", Worker: recipelayout.WorkerName(e.worker), Changed: e.stat.Modified()}
		if e.worker == "" {
			l.State = "waiting"
		} else if e.started() {
			l.State = "running"
		}
		lines = append(lines, l.withDescriptor(&e.desc))
	}

	for _, dir := range []string{doneDir, deadDir} {
		if !slices.Contains(states, dir) {
			continue
		}
		ended, err := p.allResults(ctx, dir)
		if err != nil {
			return nil, err
		}
		for _, r := range ended {
			l := Line{Task: r.Task, State: dir, Worker: r.Worker, Changed: r.Ended, Input: elide.Preview(r.Payload, maxInputPreview), Payload: r.Payload}
			lines = append(lines, l.withDescriptor(&r.desc))
		}
	}

	return slices.DeleteFunc(lines, func(l Line) bool { return !slices.Contains(states, l.State) }), nil
}

// ReadInputs sets Input and Payload for the unfinished tasks in lines, which is a result of [List]. It skips tasks
// that have finished since then, and sets Problem for those whose payload the client may not read.
func ReadInputs(ctx context.Context, c *ops.Conn, path string, lines []Line) error {
	p := newPool(c, path)

	var unfinished []*Line
	var nodes []string
	for i, l := range lines {
		if l.State != doneDir && l.State != deadDir {
			unfinished = append(unfinished, &lines[i])
			nodes = append(nodes, p.subpath(tasksDir, l.Task))
		}
	}

	found, err := p.conn.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return err
	}

	for i, f := range found {
		if f.Err != nil && !errors.Is(f.Err, ops.ErrNoNode) {
			unfinished[i].Problem = f.Err.Error()
		}
		unfinished[i].Input = elide.Preview(f.Data, maxInputPreview)
		unfinished[i].Payload = f.Data
	}
	return nil
}

// withDescriptor returns l with the fields from a task's descriptor filled in.
func (l Line) withDescriptor(o *descriptor) Line {
	l.Priority = o.Priority
	l.Tags = o.Tags
	l.After = o.After
	l.Failed = o.Failed
	l.Why = o.Why
	return l
}
