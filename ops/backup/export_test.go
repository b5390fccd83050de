package backup

import (
	"io"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// WithSearchTime shortens the time for which an export looks for a consistent state.
func WithSearchTime(o ExportOptions, limit time.Duration) ExportOptions {
	o.searchTime = limit
	return o
}

// NewReader exposes the reader of exports to tests.
func NewReader(r io.Reader) (*exportReader, error) { return newReader(r, ops.MaxRequest) }
