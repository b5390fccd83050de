package input

import (
	"bytes"
	"errors"
	"runtime"
	"time"
)

// ErrTruncated means that a line filled the terminal driver's buffer, which silently drops further characters.
var ErrTruncated = errors.New("the input was discarded because the terminal may have truncated a long line; read long values from a file")

// PasteGap is the pause that ends a paste. After a truncated line, input is discarded up to such a pause, because the
// rest of a value must not be read as commands.
const PasteGap = 200 * time.Millisecond

// The number of bytes of a line that the terminal driver is certain to keep, unless it is in raw mode.
const (
	linuxLineLimit  = 4095
	darwinLineLimit = 1022
)

// MayBeTruncated reports whether the input that was waiting when a terminal entered raw mode starts with a line that
// filled the driver's buffer.
func MayBeTruncated(waiting []byte) bool {
	limit, ok := map[string]int{"linux": linuxLineLimit, "darwin": darwinLineLimit}[runtime.GOOS]
	return ok && len(waiting) >= limit && !bytes.ContainsAny(waiting[:limit], "\r\n")
}
