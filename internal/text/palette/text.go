package palette

import (
	"iter"
	"slices"
	"sort"
	"strings"
)

// Span applies a style to the byte range [From, To) of a text.
type Span struct {
	From, To int
	Style    Style
}

// Text is styled text. The styles are stored separately, so that the text can be measured, searched and
// wrapped.
type Text struct {
	Plain string
	Spans []Span // in order, and without overlap
}

// Text returns a text that has this style throughout.
func (s Style) Text(text string) Text {
	if s == Plain {
		return Text{Plain: text}
	}
	return Text{text, []Span{{0, len(text), s}}}
}

// Parts yields spans that cover the byte range [from, to), including its unstyled parts.
func (t Text) Parts(from, to int) iter.Seq[Span] {
	return func(yield func(Span) bool) {
		spans := t.Spans[sort.Search(len(t.Spans), func(i int) bool { return t.Spans[i].To > from }):]
		for at := from; at < to; {
			part := Span{From: at, To: to}
			switch {
			case len(spans) == 0:
			case spans[0].From > at:
				part.To = min(to, spans[0].From)
			default:
				part.To, part.Style = min(to, spans[0].To), spans[0].Style
				spans = spans[1:]
			}

			if part.From < part.To && !yield(part) {
				return
			}
			at = part.To
		}
	}
}

// Slice returns the byte range [from, to) with its styles.
func (t Text) Slice(from, to int) Text {
	slice := Text{Plain: t.Plain[from:to]}
	for part := range t.Parts(from, to) {
		if part.Style != Plain {
			slice.Spans = append(slice.Spans, Span{part.From - from, part.To - from, part.Style})
		}
	}
	return slice
}

// Map applies change to each part of the text, and keeps the styles.
func (t Text) Map(change func(string) string) Text {
	var parts []Text
	for part := range t.Parts(0, len(t.Plain)) {
		parts = append(parts, part.Style.Text(change(t.Plain[part.From:part.To])))
	}
	return Join(parts...)
}

// Has reports whether any part of the text has the given style.
func (t Text) Has(style Style) bool {
	return slices.ContainsFunc(t.Spans, func(s Span) bool { return s.Style == style })
}

// Painted returns the text with ANSI escape sequences.
func (t Text) Painted() string {
	if len(t.Spans) == 0 {
		return t.Plain
	}
	var b strings.Builder
	for part := range t.Parts(0, len(t.Plain)) {
		b.WriteString(part.Style.Paint(t.Plain[part.From:part.To]))
	}
	return b.String()
}

// Join concatenates texts.
func Join(texts ...Text) Text {
	var b strings.Builder
	var spans []Span
	for _, t := range texts {
		for _, s := range t.Spans {
			spans = append(spans, Span{b.Len() + s.From, b.Len() + s.To, s.Style})
		}
		b.WriteString(t.Plain)
	}
	return Text{b.String(), spans}
}
