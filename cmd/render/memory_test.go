package render

import (
	"io"
	"runtime"
	"strconv"
	"strings"
	"testing"
)

func TestTableOnATerminalKeepsNoRowThatItHasPrinted(t *testing.T) {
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
	if kept := heap() - before; err != nil || kept > rows*rowBytes/2 {
		t.Errorf("%d bytes are kept, %v", kept, err)
	}
}

func distinctCells(prefix string) func(int) any {
	n := 0
	return func(int) any {
		n++
		return prefix + strconv.Itoa(n)
	}
}
