package work

import (
	"slices"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/elide"
)

// inputPreviewLen is the number of characters of a queue item or task payload that a table shows.
const inputPreviewLen = 40

// withInputColumn inserts, as the second column, a preview of each row's queue item or task payload. It does
// nothing unless show is set. Callers set show only for terminals, because scripts select piped columns by
// position.
func withInputColumn[T any](show bool, input func(T) []byte, columns []render.Column[T]) []render.Column[T] {
	if !show {
		return columns
	}
	return slices.Insert(columns, 1, render.Column[T]{Name: "input", Cell: func(row T) any { return elide.Preview(input(row), inputPreviewLen) }})
}
