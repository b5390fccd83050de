package backup

import "time"

// WithSearchTime shortens the time for which an export looks for a consistent state.
func WithSearchTime(o ExportOptions, limit time.Duration) ExportOptions {
	o.searchTime = limit
	return o
}

// NewReader exposes the reader of exports to tests.
var NewReader = newExportReader
