package recipelayout

import "encoding/json"

// TaskDescriptor holds a task's scheduling metadata, without the payload. It is stored as JSON in the znode that
// moves between waiting/ID and given/WORKER/ID.
type TaskDescriptor struct {
	Priority int      `json:"priority"`
	Tags     []string `json:"tags,omitempty"`      // tags that a worker must have to run the task
	After    []string `json:"after,omitempty"`     // IDs of the tasks that must succeed first
	Tries    int      `json:"tries"`               // maximum number of attempts
	Failed   int      `json:"failed,omitempty"`    // number of failed attempts
	Later    int      `json:"later,omitempty"`     // number of times the command postponed the task
	Why      string   `json:"why,omitempty"`       // reason for the last failure
	FailedOn []string `json:"failed_on,omitempty"` // workers on which the task recently failed, oldest first
	Line     bool     `json:"line,omitempty"`      // the payload is a line of text

	// Since is the zxid of the submission. It is omitted in a new descriptor, whose own czxid is used.
	Since int64 `json:"since,omitempty"`
}

// ParseTaskDescriptor parses the value of a task's descriptor znode. ok is false for any other data.
func ParseTaskDescriptor(data []byte) (d TaskDescriptor, ok bool) {
	err := json.Unmarshal(data, &d)
	return d, err == nil && d.Tries != 0
}

// PoolWorker describes a worker to the dispatcher. It is stored as JSON in workers/WORKER.
type PoolWorker struct {
	Host  string   `json:"host"`
	Pid   int      `json:"pid"`
	Slots int      `json:"slots"`
	Tags  []string `json:"tags,omitempty"`
	Drain bool     `json:"drain,omitempty"` // the worker takes no new tasks

	// Failing means that tasks that failed here succeeded elsewhere, so the dispatcher throttles this worker. It is
	// also set, with no slots, while the worker's health check fails.
	Failing bool `json:"failing,omitempty"`

	Suspect bool `json:"suspect,omitempty"` // several tasks in a row have failed here; see job.Suspect
}

// ParsePoolWorker parses the value of a pool worker's znode. It returns the zero value with an error.
func ParsePoolWorker(data []byte) (PoolWorker, error) {
	var w PoolWorker
	if err := json.Unmarshal(data, &w); err != nil {
		return PoolWorker{}, err
	}
	return w, nil
}
