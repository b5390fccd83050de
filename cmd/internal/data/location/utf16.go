package location

import (
	"bufio"
	"encoding/binary"
	"io"
	"math"
	"unicode"
)

// warnOfUTF16 warns about an export that may have been garbled. zooctl writes only UTF-8. Windows PowerShell's
// ">" decodes that with the console's code page and saves the result as UTF-16, which only ASCII survives.
func (e *Env) warnOfUTF16(name string, file io.ReaderAt) {
	if name == "-" {
		name = "stdin"
	}
	if isNonASCIIUTF16(bufio.NewReader(io.NewSectionReader(file, 0, math.MaxInt64))) {
		e.Warn(name + ` is UTF-16 with non-ASCII text, which PowerShell's ">" may have garbled: check the names and values, and give export a file name instead of redirecting its output`)
	}
}

// isNonASCIIUTF16 reports whether r starts with a UTF-16 byte order mark and contains a non-ASCII character.
// It ignores read errors, which the export parser reports.
func isNonASCIIUTF16(r io.Reader) bool {
	unit := make([]byte, 2)
	next := func() bool {
		_, err := io.ReadFull(r, unit)
		return err == nil
	}

	next()
	order := map[string]binary.ByteOrder{"\xff\xfe": binary.LittleEndian, "\xfe\xff": binary.BigEndian}[string(unit)]
	for order != nil && next() {
		if order.Uint16(unit) > unicode.MaxASCII {
			return true
		}
	}
	return false
}
