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

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
)

// drainTimeout limits how long output is read after the job is over. A daemon may keep a pipe open
// indefinitely.
const drainTimeout = time.Second

// pipes connects the command's standard streams to readers and writers that are not files.
type pipes struct {
	childFiles    []*os.File // the command's pipe ends and /dev/null; closed after it starts
	outputReaders []*os.File // read ends of the stdout and stderr pipes
	stdinWriter   *os.File   // write end of the stdin pipe, or nil
	stdinSource   io.Reader  // copied to stdinWriter
	outputCopiers []func()   // each copies one output pipe; started by startCopying
	wg            sync.WaitGroup
}

// files returns stdin, stdout and stderr of the command.
func (p *pipes) files(stdin io.Reader, stdout, stderr io.Writer) ([]*os.File, error) {
	in, err := p.stdinFile(stdin)
	if err != nil {
		return nil, err
	}

	out, err := p.outputFile(stdout)
	if err != nil {
		return nil, err
	}

	if sameWriter(stdout, stderr) {
		return []*os.File{in, out, out}, nil
	}
	errs, err := p.outputFile(stderr)
	if err != nil {
		return nil, err
	}
	return []*os.File{in, out, errs}, nil
}

// sameWriter reports whether a == b. It returns false for types that are not comparable, for which == would
// panic.
func sameWriter(a, b io.Writer) bool {
	return (a == nil && b == nil) || (a != nil && b != nil && reflect.TypeOf(a).Comparable() && reflect.TypeOf(b).Comparable() && a == b)
}

// openDevNull opens /dev/null for the command.
func (p *pipes) openDevNull(flag int) (*os.File, error) {
	f, err := os.OpenFile(os.DevNull, flag, 0)
	if err == nil {
		p.childFiles = append(p.childFiles, f)
	}
	return f, err
}

func (p *pipes) stdinFile(r io.Reader) (*os.File, error) {
	if f, ok := r.(*os.File); ok && f != nil {
		return f, nil
	}
	if r == nil {
		return p.openDevNull(os.O_RDONLY)
	}
	if item, ok := r.(*bytes.Reader); ok && item.Len() <= minPipeSize {
		return p.prefilled(*item)
	}

	childEnd, parentEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p.childFiles = append(p.childFiles, childEnd)
	p.stdinWriter, p.stdinSource = parentEnd, r
	return childEnd, nil
}

// minPipeSize is the number of bytes that any pipe can buffer.
const minPipeSize = 512

// prefilled returns a pipe that already holds a short input, which saves a goroutine and a dozen system
// calls. It reads from a copy of the reader so that a failed start can be retried.
func (p *pipes) prefilled(input bytes.Reader) (*os.File, error) {
	ends, err := ownprocess.RawPipe()
	if err != nil {
		return nil, err
	}
	childEnd, parentEnd := os.NewFile(uintptr(ends[0]), "stdin"), os.NewFile(uintptr(ends[1]), "stdin")
	defer parentEnd.Close()
	p.childFiles = append(p.childFiles, childEnd)
	_, err = input.WriteTo(parentEnd)
	return childEnd, err
}

func (p *pipes) outputFile(w io.Writer) (*os.File, error) {
	if f, ok := w.(*os.File); ok && f != nil {
		return f, nil
	}
	if w == nil {
		return p.openDevNull(os.O_WRONLY)
	}

	parentEnd, childEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p.childFiles = append(p.childFiles, childEnd)
	p.outputReaders = append(p.outputReaders, parentEnd)

	// If w fails, the pipe must still be read, or the command would block.
	p.outputCopiers = append(p.outputCopiers, func() {
		output := &outputPipe{file: parentEnd}
		if _, err := io.Copy(w, output); err != nil {
			_, _ = io.Copy(io.Discard, output)
		}
	})
	return childEnd, nil
}

// maxPipeSize is Linux's default limit on the capacity of an unprivileged user's pipe.
const maxPipeSize = 1 << 20

// outputPipe reads a pipe until its deadline and then drains the buffered data, because a slow destination
// may have used up the time.
type outputPipe struct {
	file               *os.File
	bytesAfterDeadline int // bytes that were read after the deadline
}

func (o *outputPipe) Read(b []byte) (int, error) {
	n, err := o.file.Read(b)
	if !errors.Is(err, os.ErrDeadlineExceeded) || o.bytesAfterDeadline >= maxPipeSize {
		return n, err
	}

	raw, err := o.file.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { n, _ = syscall.Read(int(fd), b) }) // the descriptor is non-blocking
	}
	if err != nil || n <= 0 {
		return 0, io.EOF
	}
	o.bytesAfterDeadline += n
	return n, nil
}

// startCopying closes this process's copies of the command's files, and starts the goroutines that copy input
// and output. Call it after the command has started.
func (p *pipes) startCopying() {
	for _, f := range p.childFiles {
		_ = f.Close() // the command has its own copy
	}

	for _, f := range p.outputCopiers {
		p.wg.Go(f) // returns at EOF or at the deadline set by finish
	}

	if p.stdinWriter != nil {
		input, source := p.stdinWriter, p.stdinSource
		go func() { // returns at EOF or when a write fails; see Command.Stdin
			_, _ = io.Copy(input, source) // the command may stop reading
			_ = input.Close()
		}()
	}
}

// finish stops writing input, waits for the remaining output to be copied, and closes the output pipes.
func (p *pipes) finish() {
	if p.stdinWriter != nil {
		_ = p.stdinWriter.SetWriteDeadline(time.Now())
	}
	for _, f := range p.outputReaders {
		_ = f.SetReadDeadline(time.Now().Add(drainTimeout))
	}
	p.wg.Wait()
	for _, f := range p.outputReaders {
		_ = f.Close()
	}
}

// closeAll closes everything after a failed start.
func (p *pipes) closeAll() {
	for _, f := range append(p.childFiles, p.outputReaders...) {
		_ = f.Close()
	}
	if p.stdinWriter != nil {
		_ = p.stdinWriter.Close()
	}
}
