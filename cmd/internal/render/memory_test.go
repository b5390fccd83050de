package render

import (
	"io"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTableDoesNotRetainPrintedRows(t *testing.T) {
	const rows, rowBytes = 10_000, 500
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}

	before := heap()
	p := Printer{Out: io.Discard, Terminal: true}
	err := p.Print(Table[int]{Rows: Rows(make([]int, rows)), Columns: []Column[int]{
		{Name: "a", Cell: func(int) any { return "a" }},
		{Name: "b", Cell: distinctCells(strings.Repeat("x", rowBytes))},
	}})
	require.NoError(t, err)

	assert.LessOrEqual(t, heap()-before, int64(rows*rowBytes/2), "bytes retained after printing")
}

func distinctCells(prefix string) func(int) any {
	n := 0
	return func(int) any {
		n++
		return prefix + strconv.Itoa(n)
	}
}
