package backup

// ErrMeanwhile is the old name of [ErrConflict].
//
// Deprecated: use ErrConflict.
var ErrMeanwhile = ErrConflict
