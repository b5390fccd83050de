package backup

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/klauspost/compress/zstd"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// maxRecordSizeFactor is the maximum record size as a multiple of the maximum value size. JSON escaping alone can
// expand a value sixfold.
const maxRecordSizeFactor = 16

// maxZstdWindow limits the memory that a zstd file may ask for, as the zstd program does.
const maxZstdWindow = 128 << 20

// fieldError reports a well-formed record with an invalid field.
type fieldError struct{ error }

var errTruncated = errors.New("the file is truncated here")

// exportReader reads a file that [Export] has written, in any format, and the JSON files of zk_shell and
// zoocreeper.
type exportReader struct {
	root         string
	chroot       string
	noACL        bool
	marked       markedSubtrees
	maxValue     int
	decode       func(*record) error
	limit        *limitedReader
	zstd         *zstd.Decoder // nil unless the file is compressed with zstd
	recordsRead  int
	lastPath     string // path of the last record
	stable       bool
	mixed        bool
	sawEndRecord bool
}

// newReader returns an exportReader for r. It reads the header and fails with [ErrFormat] if r is not an export.
func newReader(r io.Reader, maxValue int) (*exportReader, error) {
	f := &exportReader{maxValue: maxValue, marked: make(markedSubtrees)}
	raw := bufio.NewReader(r)
	in := raw
	switch magic, _ := in.Peek(4); {
	case string(magic) == "\x28\xb5\x2f\xfd":
		var err error
		if f.zstd, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow)); err != nil {
			return nil, err
		}
		in = bufio.NewReader(f.zstd)
	case bytes.HasPrefix(magic, []byte("\x1f\x8b")):
		unzipped, err := gzip.NewReader(in)
		if err != nil {
			return nil, f.errorAtPosition(err)
		}
		in = bufio.NewReader(unzipped)
	}

	lines := plaintext.NewReader(in)
	lines.UTF8 = true
	lines.MaxLine = maxRecordSizeFactor * min(maxValue+1, math.MaxInt32/maxRecordSizeFactor)
	f.limit = &limitedReader{r: lines, max: lines.MaxLine}

	start := bufio.NewReader(f.limit)
	switch first, _ := start.Peek(256); {
	case foreignFormatRegexp().Match(first):
		f.decode = foreignDecoder(start, f.limit, in != raw)
	case bytes.HasPrefix(first, []byte("{")), bytes.HasPrefix(bytes.TrimSpace(first), []byte(`{"`)):
		f.decode = jsonRecordDecoder(start)
	case jsonHeaderRegexp().Match(first):
		f.decode = explainTextBeforeHeader(yamlRecordDecoder(start, f.limit, maxValue))
	default:
		f.decode = yamlRecordDecoder(start, f.limit, maxValue)
	}

	if err := f.readHeader(); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (rd *exportReader) readHeader() error {
	var first record
	err := rd.readRecord(&first)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if _, ok := errors.AsType[*fieldError](err); err != nil && !ok {
		return err
	}
	rd.root = first.Root
	rd.chroot = first.chroot()
	rd.noACL = first.NoACL
	if first.ExplicitACLs {
		rd.marked.add(first.Root)
	}
	return first.checkHeader(err)
}

// jsonRecordDecoder returns a function that decodes the next JSON object.
func jsonRecordDecoder(in *bufio.Reader) func(*record) error {
	lines := &jsonLines{in: in}
	dec := json.NewDecoder(lines)
	dec.DisallowUnknownFields()

	return func(r *record) error {
		if lines.readSimpleRecord(dec, r) {
			return nil
		}

		before := dec.InputOffset()
		err := dec.Decode(r)
		if err != nil && dec.InputOffset() > before { // the decoder consumed a complete value, so the syntax is valid
			return &fieldError{rewordTypeError(err)}
		}
		return err
	}
}

// rewordTypeError describes a value of the wrong type in a JSON record without the names of Go types. It returns other
// errors unchanged.
func rewordTypeError(err error) error {
	bad, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}
	if bad.Field == "" {
		return fmt.Errorf("expected one JSON object per line, got a JSON %s", bad.Value)
	}

	field, _, _ := strings.Cut(bad.Field, ".") // without a list index
	return wrongTypeError(field, bad.Value)
}

// jsonHeaderRegexp matches the start of the header record of a JSON export.
var jsonHeaderRegexp = lazyregexp.New(`\{\s*"format"\s*:\s*"` + formatName)

var errTextBeforeHeader = errors.New("a JSON export must have its header on the first line, and one record per line: remove the comment, array or other text around the records")

// explainTextBeforeHeader wraps the YAML decoder of a file that has a JSON header after other text. Such a file may be
// valid YAML. If its header is unreadable or its records lack "---" separators, it was meant as JSON.
func explainTextBeforeHeader(decodeYAML func(*record) error) func(*record) error {
	sawHeader := false
	return func(r *record) error {
		err := decodeYAML(r)
		sawHeader = sawHeader || r.Format != ""
		if err != nil && (!sawHeader || strings.Contains(err.Error(), "expected <document start>")) {
			return errTextBeforeHeader
		}
		return err
	}
}

// Root returns the path of the exported subtree.
func (rd *exportReader) Root() string { return rd.root }

// Stable reports whether the file is a consistent point-in-time snapshot. The result is valid once Next has
// returned [io.EOF].
func (rd *exportReader) Stable() bool { return rd.stable }

// Close releases the exportReader's resources. It does not close the underlying file.
func (rd *exportReader) Close() {
	if rd.zstd != nil {
		rd.zstd.Close()
	}
}

// Next returns the next znode, and [io.EOF] after the last one.
func (rd *exportReader) Next() (Node, error) {
	var r record
	err := io.EOF
	if !rd.sawEndRecord {
		err = rd.readRecord(&r)
	}
	switch {
	case errors.Is(err, io.EOF) && !rd.sawEndRecord:
		return Node{}, rd.errorAtPosition(fmt.Errorf("%w, or its final 'end' record is missing", errTruncated))
	case err != nil:
		return Node{}, err
	case r.End != nil:
		rd.sawEndRecord = true
		rd.stable = r.Stable != nil && *r.Stable
		rd.mixed = r.Mixed
		return Node{}, rd.checkEnd(r)
	case r.Format != "":
		return Node{}, rd.errorAtPosition(errors.New("found the header of a second export before the end of the first: the first export is truncated here"))
	case r.Path == "" && r.Stable != nil:
		return Node{}, rd.errorAtPosition(errors.New(`the field "end" is null or missing: want an integer`))
	case r.Path == "":
		return Node{}, rd.errorAtPosition(errors.New("the record has no path, or the file is truncated here"))
	}

	n, err := r.toNode(rd.maxValue)
	if err == nil && !zpath.Within(n.Path, rd.root) {
		err = fmt.Errorf("%s is not below %s, the root path in the file header", n.Path, rd.root)
	}
	if err != nil {
		return Node{}, rd.errorAtPosition(err)
	}

	rd.lastPath = n.Path
	rd.interpretACL(&n, r.ExplicitACLs)
	return n, nil
}

// checkEnd returns [io.EOF] if only empty records follow the end. An appended znode or a second export would
// otherwise be dropped silently. Reading to the end also verifies the checksum of a compressed file.
func (rd *exportReader) checkEnd(r record) error {
	var err error
	for err == nil && r.Path == "" && r.Format == "" {
		err = rd.readRecord(&r)
	}
	if err == nil || (errors.Is(err, errTruncated) && rd.limit.err == nil) {
		return rd.errorAtPosition(errors.New("the 'end' record must be the last one: move it to the end of the file"))
	}
	return err
}

func (rd *exportReader) readRecord(r *record) error {
	rd.limit.bytesRead = 0
	err := rd.decode(r)
	// The YAML library treats a read error as the end of a value and continues.
	rd.recordsRead++
	if rd.limit.err != nil {
		err = rd.limit.err
	}
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return rd.errorAtPosition(err)
}

// errorAtPosition adds the current file position to an error.
func (rd *exportReader) errorAtPosition(err error) error {
	if unclear, ok := errors.AsType[*plaintext.Error](err); ok {
		if errors.Is(err, plaintext.ErrTooLong) { // the line limit derives from the value size limit
			err = fmt.Errorf("%w: %w", ops.ErrTooLarge, err)
		}
		return &Error{fmt.Sprintf("line %d", unclear.Line), unclear.Text, err}
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errTruncated
	}

	where := "near the start of the file"
	if rd.recordsRead > 1 {
		where = fmt.Sprintf("in record %d", rd.recordsRead)
	}
	if rd.lastPath != "" {
		where += " (after the znode " + rd.lastPath + ")"
	}

	text := strings.NewReplacer("yaml: ", "", "json: ", "", "unmarshal errors:\n  ", "", "\n", ";").Replace(err.Error())
	if _, wrongType := errors.AsType[*yaml.TypeError](err); !wrongType && strings.HasPrefix(err.Error(), "yaml: ") {
		text = "invalid YAML: " + text
	}
	return &Error{where, text, err}
}

// Error describes a problem at a position in an export. It wraps [ErrFormat].
type Error struct {
	Where, Text string
	Err         error
}

func (e *Error) Error() string   { return e.Where + ": " + e.Text }
func (e *Error) Unwrap() []error { return []error{ErrFormat, e.Err} }

// limitedReader fails after more than max bytes. Callers reset bytesRead before each record.
type limitedReader struct {
	r         io.Reader
	max       int
	bytesRead int
	err       error // sticky error other than io.EOF
}

func (l *limitedReader) Read(p []byte) (int, error) {
	if l.bytesRead > l.max {
		l.err = fmt.Errorf("%w: a record has more than %d bytes", ops.ErrTooLarge, l.max)
	}
	if l.err != nil {
		return 0, l.err
	}

	n, err := l.r.Read(p)
	l.bytesRead += n
	if !errors.Is(err, io.EOF) {
		l.err = err
	}
	return n, err
}
