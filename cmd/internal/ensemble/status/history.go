package status

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Run describes one execution of a command under a lock, as recorded by 'lock run --history'.
type Run struct {
	Began   time.Time              `json:"began"`
	Who     string                 `json:"who"`
	Process string                 `json:"process,omitempty"` // the client's HOST:PID, if Who is a custom name
	Status  recipelayout.RunStatus `json:"status"`
	Code    *int                   `json:"code,omitempty"` // exit code; nil if none was recorded
	Seconds *float64               `json:"seconds,omitempty"`
	Fence   int64                  `json:"fence"`
}

// RunRunning is the status of an unfinished run whose client still holds the lock.
const RunRunning recipelayout.RunStatus = "running"

// History returns the runs that 'lock run --history' has recorded for a lock, the oldest first.
func History(ctx context.Context, conn *ops.Conn, lock string) ([]Run, error) {
	// Read the holders before the history. A holder that is gone by then can no longer record a result, so
	// its unfinished run is really lost.
	if err := conn.Sync(ctx, "/"); err != nil {
		return nil, err
	}
	names, _, err := conn.Children(ctx, lock)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return nil, err
	}
	listed, holders := conn.Seen(), make(map[string]bool, len(names))
	for _, name := range names {
		holders[ops.Join(lock, name)] = true
	}

	path := lock + recipelayout.HistorySuffix
	data, _, err := conn.Get(ctx, path)
	if err != nil {
		return nil, err
	}
	history, err := recipelayout.ParseHistory(data)
	if err != nil {
		return nil, &ops.Error{Op: "get", Path: path, Err: errtext.New(recipes.ErrBadData, "%v", err)}
	}

	runs := make([]Run, len(history.Runs))
	for i, past := range history.Runs {
		runs[i] = Run{Began: past.Began.UTC(), Who: sanitizeName(past.Who), Process: sanitizeName(past.Process), Status: recipelayout.RunLost, Fence: past.Fence}
		if end := past.End; end != nil {
			runs[i].Status = end.Status
			runs[i].Code = &end.Code
			runs[i].Seconds = new(end.Took.Seconds())
		} else if holders[past.Node] || past.Fence > listed {
			runs[i].Status = RunRunning
		}
	}
	return runs, nil
}
