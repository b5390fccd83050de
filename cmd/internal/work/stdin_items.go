package work

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/queue"
)

// stdinFlags holds --lines and -0, which read newline- or NUL-terminated items from stdin.
type stdinFlags struct{ lines, null bool }

func (s *stdinFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&s.lines, "lines", false, "read an item from each line of stdin; skip empty lines")
	cmd.Flags().BoolVarP(&s.null, "null", "0", false, "read NUL-terminated items from stdin")
}

func (s *stdinFlags) enabled() bool { return s.lines || s.null }

// Limits on one batch of stdin items. Packages queue and pool split a batch further into transactions.
const (
	maxBatchItems = 1000
	maxBatchBytes = 512 << 10
)

// itemReader splits stdin into items. Its next method returns [io.EOF] after the last item.
type itemReader interface {
	next() ([]byte, error)
	mayBlock() bool     // reading the next item may block
	position() position // of the item that next has returned last
}

// position identifies an item in the input.
type position struct {
	unit   string // "line" or "item"
	number int    // starts at 1
}

func (p position) String() string { return fmt.Sprintf("%s %d of stdin", p.unit, p.number) }

func (s *stdinFlags) newItemReader(r io.Reader) itemReader {
	if s.null {
		return &nulReader{in: bufio.NewReaderSize(r, 64<<10)}
	}
	text := plaintext.NewReader(r)
	text.MaxLine = ops.MaxRequest
	return &lineReader{text: text}
}

// forEachBatch reads the items on stdin and passes them to f in batches, in order. A partial batch is passed on
// whenever an item empties the input buffer or stdin stalls, so that a slow producer does not delay earlier
// items. With --lines, it finally warns about empty lines and invalid UTF-8. If there are no items, f
// gets one empty batch, so that it can create the queue or pool.
func (s *stdinFlags) forEachBatch(a *cli.App, f func([][]byte) error) error {
	in := &stallReader{in: a.IO.Input()}
	from := s.newItemReader(in)
	if lines, ok := from.(*lineReader); ok {
		defer func() {
			if lines.empty > 0 {
				a.IO.Notice(fmt.Sprintf("skipped empty lines: %d", lines.empty))
			}
			if lines.nonUTF8 > 0 {
				a.IO.Notice(fmt.Sprintf("lines that are not UTF-8, taken byte for byte: %d", lines.nonUTF8))
			}
		}()
	}

	var batch [][]byte
	var positions []position // of the items in batch
	size, hasItems := 0, false
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		err := nameOversizedItem(f(batch), batch, positions)
		batch = nil
		positions = nil
		size = 0
		return err
	}

	for {
		in.onStall = nil
		// Flush the batch if stdin stalls, because the input buffer may hold only empty lines or part of an item.
		if len(batch) > 0 {
			in.onStall = flush
		}
		item, err := from.next()
		if in.err != nil {
			return in.err
		}

		if errors.Is(err, io.EOF) && !hasItems {
			// Adding nothing succeeds even where the queue or pool cannot be created.
			if err := f(nil); !errors.Is(err, ops.ErrNoAuth) && !errors.Is(err, wire.CodeQuotaExceeded) && !errors.Is(err, recipes.ErrBadData) {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return flush()
		}
		if err != nil {
			return errors.Join(flush(), err)
		}

		if size+len(item) > maxBatchBytes {
			if err := flush(); err != nil {
				return err
			}
		}
		batch = append(batch, item)
		size += len(item)
		hasItems = true
		positions = append(positions, from.position())
		if len(batch) == maxBatchItems || from.mayBlock() {
			if err := flush(); err != nil {
				return err
			}
		}
	}
}

// nameOversizedItem adds the item's position to err, if err rejects a batch because one item is too large. That is
// the largest item, because maxBatchBytes leaves no room for a second one above the limit of a queue or pool.
func nameOversizedItem(err error, batch [][]byte, positions []position) error {
	isAboutOneItem := errors.Is(err, queue.ErrTooLong) || (errors.Is(err, ops.ErrTooLarge) && len(batch) == 1)
	if !isAboutOneItem {
		return err
	}

	largest := 0
	for i, item := range batch {
		if len(item) > len(batch[largest]) {
			largest = i
		}
	}

	// The position belongs after the operation and the path.
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		return &ops.Error{Op: bad.Op, Path: bad.Path, Err: fmt.Errorf("%v: %w", positions[largest], bad.Err)}
	}
	return fmt.Errorf("%v: %w", positions[largest], err)
}

// stallTime is how long a read may take before the input counts as stalled. Flushing before every read instead
// would limit the batches of a fast producer to the size of the input buffer.
const stallTime = 50 * time.Millisecond

// stallReader calls onStall, if it is set, when a read takes longer than stallTime.
type stallReader struct {
	in      io.Reader
	onStall func() error
	err     error // the error of onStall; the reader must not be used after it
}

func (r *stallReader) Read(p []byte) (int, error) {
	if r.onStall == nil {
		return r.in.Read(p)
	}

	var (
		n   int
		err error
	)
	buffer, done := make([]byte, len(p)), make(chan struct{}) // the read outlives this call if onStall fails
	go func() {
		defer close(done)
		n, err = r.in.Read(buffer) // returns at the latest when the command is cancelled
	}()

	select {
	case <-done:
	case <-time.After(stallTime):
		if r.err = r.onStall(); r.err != nil {
			return 0, r.err
		}
		<-done
	}
	return copy(p, buffer[:n]), err
}

// lineReader is an itemReader that returns each non-empty line.
type lineReader struct {
	text    *plaintext.Reader
	lines   int // number of lines read, including the empty ones
	empty   int // number of empty lines
	nonUTF8 int // number of lines with invalid UTF-8, which file names may contain
}

func (r *lineReader) next() ([]byte, error) {
	for {
		line, err := r.text.Line()
		r.lines++
		if err == nil && len(line) == 0 {
			r.empty++
			continue
		}
		if err == nil && !utf8.Valid(line) {
			r.nonUTF8++
		}
		return line, err
	}
}

func (r *lineReader) mayBlock() bool { return r.text.Waits() }

func (r *lineReader) position() position { return position{"line", r.lines} }

// nulReader is an itemReader for NUL-terminated items, which it returns byte for byte.
type nulReader struct {
	in    *bufio.Reader
	items int // number of items begun
}

func (r *nulReader) next() ([]byte, error) {
	r.items++
	item := []byte{}
	for {
		part, err := r.in.ReadSlice(0)
		if err == nil {
			part = part[:len(part)-1]
		}
		if len(item)+len(part) > ops.MaxRequest { // checked as it is read, since the NUL may never come
			return nil, fmt.Errorf("%w: %v exceeds the request size limit of %d bytes", ops.ErrTooLarge, r.position(), ops.MaxRequest)
		}

		item = append(item, part...)
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF) && len(item) > 0:
			return item, nil // the last item need not end with a NUL
		default:
			return item, err
		}
	}
}

func (r *nulReader) mayBlock() bool { return r.in.Buffered() == 0 }

func (r *nulReader) position() position { return position{"item", r.items} }
