package render

import (
	"iter"
	"time"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// The types in this file describe the parts of a result that only a terminal shows. A view that implements one of the
// interfaces embeds an ordinary view, which provides all other output.

// Path is a cell that holds a znode path or name. The text format on a terminal decodes names that are
// percent-encoded URLs, and adds a footer that says so. All other output has the stored name.
type Path string

// StyledPath is a [Path] with a style.
type StyledPath struct {
	Path  string
	Style palette.Style
}

// NameDecoder is a view that decodes names itself, because they are only a part of its labels.
type NameDecoder interface {
	// HasDecodedName reports whether the view needs the footer of a [Path].
	HasDecodedName() bool
}

// Prose is a text that has colours on a terminal.
type Prose interface {
	// Styled returns the text without its last newline. It must already be escaped and wrapped.
	Styled() palette.Text
}

// Log is a stream of znode events that a terminal shows like a log viewer.
type Log interface {
	Entries() iter.Seq2[LogEntry, error]

	// Width returns the current width of the window, which may be resized during the stream, or 0 if it is unknown.
	Width() int
}

// LogEntry is an event as a terminal shows it: one line, followed by indented lines for its data.
type LogEntry struct {
	Time    time.Time
	Kind    palette.Text
	Path    string // never shortened; may be empty
	Details string // omitted if it does not fit
	Note    string // always shown

	Value          []byte
	Diff           []string // "-" marks removals, "+" additions
	DiffIsValue    bool     // Diff adds or removes a whole value, and is limited in the same way as Value
	Removed, Added []string // names of children
}

// Search is a list of search results. A terminal shows each path once, as a heading above its numbered lines.
type Search interface {
	Matches() iter.Seq2[Match, error]
}

// Match is a line of a znode's value that a [Search] has found.
type Match struct {
	Path string
	Line int
	Text palette.Text
}
