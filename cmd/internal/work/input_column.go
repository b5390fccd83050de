package work

import (
	"math"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/elide"
)

// These limit the number of characters of a queue item or task payload, except with -o wide. A table shortens the
// input further to fit the window. A stream cannot, so its limit is lower.
const (
	maxInputInTable  = 100
	maxInputInStream = 40
)

// withInputColumn adds a column that shows each row's queue item or task payload, in at most limit characters. Callers
// add it only for terminals or -o wide, because scripts select piped columns by position.
//
// With -o wide, the column has no limit. It then comes last, so that one long input does not widen every row.
func withInputColumn[T any](a *cli.App, limit int, input func(T) []byte, columns []render.Column[T]) []render.Column[T] {
	index := 1
	if a.IO.Output == "wide" {
		index = len(columns)
		limit = math.MaxInt
	}
	return slices.Insert(columns, index, render.Column[T]{Name: "input", Cell: func(row T) any { return previewInput(input(row), limit) }})
}

// inputOrProblem returns the text for an input column. An input that could not be read must not look empty.
func inputOrProblem(input []byte, problem string) []byte {
	if len(input) == 0 && problem != "" {
		return []byte("(" + problem + ")")
	}
	return input
}

// previewInput returns input as one line of at most limit characters. It omits the middle, because paths and URLs
// often differ only at the end.
func previewInput(input []byte, limit int) string {
	text := []rune(elide.Preview(input, math.MaxInt))
	if len(text) <= limit {
		return string(text)
	}

	head := (limit - 1) / 2
	tail := limit - 1 - head
	return string(text[:head]) + "…" + string(text[len(text)-tail:])
}

// moveColumn moves the named column to an index. A narrow terminal drops the last columns first.
func moveColumn[T any](columns []render.Column[T], name string, to int) []render.Column[T] {
	from := slices.IndexFunc(columns, func(c render.Column[T]) bool { return c.Name == name })
	column := columns[from]
	return slices.Insert(slices.Delete(columns, from, from+1), to, column)
}
