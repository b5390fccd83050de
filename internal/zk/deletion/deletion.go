// Package deletion lets zooctl's commands learn more about a deletion than the public API reports. The commands
// need these details to decide who has won a race, and what to keep in the undo journal.
package deletion

// Observer receives the path of each znode that a bulk deletion deletes. Pass it as ops.RemoveOptions.Progress.
type Observer struct {
	// OnDeleted is also called for a znode that is found missing after an unanswered request to delete it.
	OnDeleted func(path string)

	// JustRead stops ops.Conn.DeleteUnchanged from rereading znodes that the caller has read moments ago.
	JustRead bool
}

// Set implements ops.Progress. It does nothing, because OnDeleted can count the znodes.
func (*Observer) Set(int) {}

// RetryError is the error of a transaction's retry. An earlier attempt got no reply, and may have been applied.
type RetryError struct{ Err error }

func (e *RetryError) Error() string { return e.Err.Error() }
func (e *RetryError) Unwrap() error { return e.Err }
