package sweep

import (
	"fmt"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

// maxOutputBytes is the number of bytes of output kept for each run.
const maxOutputBytes = 32 << 10

// tailBuffer keeps the last maxOutputBytes bytes written to it. It is safe for concurrent use.
type tailBuffer struct {
	mu      sync.Mutex
	data    []byte
	omitted int64
}

func (b *tailBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.data = append(b.data, p...)
	if excess := len(b.data) - maxOutputBytes; excess > 0 {
		b.data = b.data[excess:]
		b.omitted += int64(excess)
	}
	return len(p), nil
}

func (b *tailBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.omitted > 0 {
		return fmt.Sprintf("[%d bytes omitted]\n%s", b.omitted, b.data)
	}
	return string(b.data)
}

// quotedOutput returns the lines of the command's output, indented and prefixed by "|", and with control
// characters escaped.
func (o *Outcome) quotedOutput() (lines []string) {
	for line := range strings.Lines(strings.ReplaceAll(o.Output, "\t", "    ")) {
		lines = append(lines, "  | "+render.Escape(strings.TrimRight(line, "\r\n"))+"\n")
	}
	return lines
}
