package work

import (
	"slices"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/elide"
)

// inputShown is the number of characters of an input that a table shows.
const inputShown = 40

// withInput inserts a second column with the start of each row's input, if show is set. Only terminals get the
// column, because scripts select piped columns by position.
func withInput[T any](show bool, input func(T) []byte, columns []render.Column[T]) []render.Column[T] {
	if !show {
		return columns
	}
	return slices.Insert(columns, 1, render.Column[T]{Name: "input", Cell: func(row T) any { return elide.Start(input(row), inputShown) }})
}
