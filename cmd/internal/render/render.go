package render

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Formats returns the valid values of Printer.Format, in the order that help lists them.
func Formats() []string { return []string{"text", "json", "yaml", "table", "wide"} }

// ErrFormat is returned for an unknown output format.
var ErrFormat = errors.New("unknown output format: expected one of " + strings.Join(Formats(), ", "))

// CheckFormat returns ErrFormat unless format is one of Formats.
func CheckFormat(format string) error {
	if !slices.Contains(Formats(), format) {
		return ErrFormat
	}
	return nil
}

// A View is a command result that can be printed in every format. Implementations include [Table], [Record],
// [Tree], [Data], [Stream], [Text], [Parts] and [Silent].
type View interface {
	values() (shape, iter.Seq2[any, error]) // returns the data for JSON and YAML output
	text(p *textWriter) error               // writes the text format, for a terminal or a pipe
	rows() (head []string, rows iter.Seq2[[]any, error])
}

// shape says whether a view is one value, a list or a stream.
type shape int

const (
	shapeSingle shape = iota // a single value
	shapeList                // a list of values, which may be empty
	shapeStream              // events: one per line, each flushed at once
)

// Printer writes views to one destination in one format.
type Printer struct {
	Out      io.Writer
	Format   string           // one of Formats; "" is text
	Terminal bool             // Out is a terminal
	Colour   bool             // Out understands colour and the user wants it
	Now      func() time.Time // the reference for relative times; nil means time.Now
	Width    int              // terminal width that tables must fit, unless Format is "wide"; 0 means no limit
}

// textWriter is the writer and the settings for printing one view as text.
type textWriter struct {
	*bufio.Writer
	terminal, colour, wide bool
	piped                  bool // the output is not a terminal; a bordered table sets terminal even then
	now                    time.Time
	width                  int // 0 is no limit

	decodesNames   bool // see [Path]
	hasDecodedName bool
	wroteFooter    bool
}

// Print shows v. It stops at the first error of the writer or the view; earlier output is flushed.
func (p Printer) Print(v View) error {
	w := bufio.NewWriterSize(p.Out, 32<<10)
	err := p.print(w, v)
	return cmp.Or(err, w.Flush())
}

func (p Printer) print(w *bufio.Writer, v View) error {
	switch p.Format {
	case "json":
		return p.writeJSON(w, v)
	case "yaml":
		return p.writeYAML(w, v)
	case "table":
		if head, rows := v.rows(); rows != nil {
			return p.newTextWriter(w, false).writeBorderedTable(head, rows)
		}
		return p.newTextWriter(w, false).writeView(v)
	case "text", "":
		text := p.newTextWriter(w, false)
		text.decodesNames = p.Terminal
		defer text.writeDecodedNamesFooter()
		return text.writeView(v)
	case "wide":
		return p.newTextWriter(w, true).writeView(v)
	}

	if e, ok := v.(Exported); ok && p.Format == FormatEnv {
		return e.writeEnv(w)
	}
	return ErrFormat
}

func (p Printer) newTextWriter(w *bufio.Writer, wide bool) *textWriter {
	now := time.Now
	if p.Now != nil {
		now = p.Now
	}
	if wide || !p.Terminal {
		p.Width = 0
	}
	return &textWriter{width: p.Width, Writer: w, terminal: p.Terminal, piped: !p.Terminal, colour: p.Colour && p.Terminal, wide: wide, now: now()}
}

// writeView writes v as text. On a terminal, a view can have its own layout, such as [Log].
func (w *textWriter) writeView(v View) error {
	if !w.terminal {
		return v.text(w)
	}

	switch v := v.(type) {
	case Log:
		return w.writeLog(v)
	case Search:
		return w.writeMatches(v)
	case Prose:
		w.writeLines([]palette.Text{v.Styled()})
		return nil
	case NameDecoder:
		w.hasDecodedName = w.hasDecodedName || v.HasDecodedName()
	}
	return v.text(w)
}

// singleValue implements View.values for a view with a single value.
func singleValue(v any) (shape, iter.Seq2[any, error]) {
	return shapeSingle, func(yield func(any, error) bool) { yield(v, nil) }
}

// Rows converts a slice to the iterator that Table.Rows and Stream.Events expect.
func Rows[T any](rows []T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for _, row := range rows {
			if !yield(row, nil) {
				return
			}
		}
	}
}

// toAnySeq converts the values of seq to any.
func toAnySeq[T any](seq iter.Seq2[T, error]) iter.Seq2[any, error] {
	return func(yield func(any, error) bool) {
		if seq == nil {
			return
		}
		for v, err := range seq {
			if !yield(v, err) {
				return
			}
		}
	}
}
