package backup

import "time"

// WithSearchTime shortens the time for which an export looks for a consistent state.
func WithSearchTime(o ExportOptions, limit time.Duration) ExportOptions {
	o.searchTime = limit
	return o
}
