package reexec

// ErrNoDoor is the old name of [ErrChildNotCalled].
//
// Deprecated: use ErrChildNotCalled.
var ErrNoDoor = ErrChildNotCalled
