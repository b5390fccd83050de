//go:build unix

package runner

import (
	"bytes"
	"errors"
	"io"
	"os"
	"reflect"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/rawpipe"
)

// drainTimeout limits how long output is read after the job is over. A daemon may keep a pipe open
// indefinitely.
const drainTime = time.Second

// pipes connects the command's standard streams to readers and writers that are not files.
type pipes struct {
	theirs []*os.File // the command's pipe ends and /dev/null; closed after it starts
	ours   []*os.File // read ends of the stdout and stderr pipes
	input  *os.File   // write end of the stdin pipe, or nil
	source io.Reader  // copied to stdinWriter
	copies []func()   // each copies one output pipe; started by startCopying
	wg     sync.WaitGroup
}

// files returns stdin, stdout and stderr of the command.
func (p *pipes) files(stdin io.Reader, stdout, stderr io.Writer) ([]*os.File, error) {
	in, err := p.reader(stdin)
	if err != nil {
		return nil, err
	}
	out, err := p.writer(stdout)
	if err != nil {
		return nil, err
	}
	if same(stdout, stderr) {
		return []*os.File{in, out, out}, nil
	}
	errs, err := p.writer(stderr)
	if err != nil {
		return nil, err
	}
	return []*os.File{in, out, errs}, nil
}

// sameWriter reports whether a == b. It returns false for types that are not comparable, for which == would
// panic.
func same(a, b io.Writer) bool {
	return (a == nil && b == nil) || (a != nil && b != nil && reflect.TypeOf(a).Comparable() && reflect.TypeOf(b).Comparable() && a == b)
}

// null opens /dev/null for the command.
func (p *pipes) null(flag int) (*os.File, error) {
	f, err := os.OpenFile(os.DevNull, flag, 0)
	if err == nil {
		p.theirs = append(p.theirs, f)
	}
	return f, err
}

func (p *pipes) reader(r io.Reader) (*os.File, error) {
	if f, ok := r.(*os.File); ok && f != nil {
		return f, nil
	}
	if r == nil {
		return p.null(os.O_RDONLY)
	}
	if item, ok := r.(*bytes.Reader); ok && item.Len() <= minPipeSize {
		return p.prefilled(*item)
	}
	theirs, ours, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p.theirs = append(p.theirs, theirs)
	p.input, p.source = ours, r
	return theirs, nil
}

// minPipeSize is the number of bytes that any pipe can buffer.
const minPipeSize = 512

// prefilled returns a pipe that already holds a short input, which saves a goroutine and a dozen system
// calls. It reads from a copy of the reader so that a failed start can be retried.
func (p *pipes) prefilled(input bytes.Reader) (*os.File, error) {
	ends, err := rawpipe.New()
	if err != nil {
		return nil, err
	}
	theirs, ours := os.NewFile(uintptr(ends[0]), "stdin"), os.NewFile(uintptr(ends[1]), "stdin")
	defer ours.Close()
	p.theirs = append(p.theirs, theirs)
	_, err = input.WriteTo(ours)
	return theirs, err
}

func (p *pipes) writer(w io.Writer) (*os.File, error) {
	if f, ok := w.(*os.File); ok && f != nil {
		return f, nil
	}
	if w == nil {
		return p.null(os.O_WRONLY)
	}
	ours, theirs, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p.theirs = append(p.theirs, theirs)
	p.ours = append(p.ours, ours)
	// If w fails, the pipe must still be read, or the command would block.
	p.copies = append(p.copies, func() {
		output := &outputPipe{file: ours}
		if _, err := io.Copy(w, output); err != nil {
			_, _ = io.Copy(io.Discard, output)
		}
	})
	return theirs, nil
}

// maxPipeSize is Linux's default limit on the capacity of an unprivileged user's pipe.
const maxPipeSize = 1 << 20

// outputPipe reads a pipe until its deadline and then drains the buffered data, because a slow destination
// may have used up the time.
type outputPipe struct {
	file *os.File
	late int // bytes that were read after the deadline
}

func (o *outputPipe) Read(b []byte) (int, error) {
	n, err := o.file.Read(b)
	if !errors.Is(err, os.ErrDeadlineExceeded) || o.late >= maxPipeSize {
		return n, err
	}
	raw, err := o.file.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { n, _ = syscall.Read(int(fd), b) }) // the descriptor is non-blocking
	}
	if err != nil || n <= 0 {
		return 0, io.EOF
	}
	o.late += n
	return n, nil
}

// startCopying closes this process's copies of the command's files, and starts the goroutines that copy input
// and output. Call it after the command has started.
func (p *pipes) started() {
	for _, f := range p.theirs {
		_ = f.Close() // the command has its own copy
	}
	for _, f := range p.copies {
		p.wg.Go(f) // returns at EOF or at the deadline set by finish
	}
	if p.input != nil {
		input, source := p.input, p.source
		go func() { // returns at EOF or when a write fails; see Command.Stdin
			_, _ = io.Copy(input, source) // the command may stop reading
			_ = input.Close()
		}()
	}
}

// finish stops writing input, waits for the remaining output to be copied, and closes the output pipes.
func (p *pipes) finish() {
	if p.input != nil {
		_ = p.input.SetWriteDeadline(time.Now())
	}
	for _, f := range p.ours {
		_ = f.SetReadDeadline(time.Now().Add(drainTime))
	}
	p.wg.Wait()
	for _, f := range p.ours {
		_ = f.Close()
	}
}

// abandon closes everything after a failed start.
func (p *pipes) abandon() {
	for _, f := range append(p.theirs, p.ours...) {
		_ = f.Close()
	}
	if p.input != nil {
		_ = p.input.Close()
	}
}
