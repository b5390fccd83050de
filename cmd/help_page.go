package cmd

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

// helpPage builds a help page, wrapping its lines to width columns.
type helpPage struct {
	strings.Builder
	width int
}

// writeProse adds paragraphs. Indented lines, such as examples and lists, keep their line breaks.
func (p *helpPage) writeProse(text string) {
	var paragraph []string
	flush := func() {
		if paragraph != nil {
			p.writeHangingIndent("", strings.Join(paragraph, " "))
		}
		paragraph = nil
	}

	for line := range strings.SplitSeq(text, "\n") {
		if line != "" && line[0] != ' ' {
			paragraph = append(paragraph, line)
			continue
		}

		flush()
		label := len(line) - len(strings.TrimLeft(line, " "))
		// In a two-column list item, indent continuation lines to the second column.
		if gap := strings.LastIndex(line, "  "); gap > label && gap < p.width/2 {
			label = gap + 2
		}
		p.writeHangingIndent(line[:label], line[label:])
	}

	flush()
}

// writeHangingIndent adds a label followed by text, wrapped with a hanging indent.
func (p *helpPage) writeHangingIndent(label, text string) {
	indent := render.Width(label)
	for _, line := range render.Wrap(text, p.width-indent) {
		p.WriteString(label + line + "\n")
		label = strings.Repeat(" ", indent)
	}
}

// writeItem adds a term and its meaning, which starts at the given column. A term that does not fit gets its own
// line.
func (p *helpPage) writeItem(term string, column int, meaning string) {
	column = min(column, p.width/2)
	if render.Width(term)+3 > column {
		name := strings.TrimLeft(term, " ")
		p.writeHangingIndent("  "+strings.TrimSuffix(term, name), name)
		term = ""
	}
	p.writeHangingIndent(fmt.Sprintf("  %-*s", column-2, term), meaning)
}

func (p *helpPage) writeHeading(title string) { p.WriteString("\n" + title + ":\n") }

// writeExample writes an example command. A long command is split with backslash continuations, so that it
// can still be pasted into sh.
func (p *helpPage) writeExample(line string) {
	const indent = "    "
	if text := strings.TrimSpace(line); strings.HasPrefix(text, "#") {
		p.writeComment("  ", text)
		return
	}

	for render.Width(line) > p.width {
		at, quote := breakPoint(line, p.width)
		switch quote {
		case ' ':
			p.WriteString(line[:at] + " \\\n")
			line = indent + line[at+1:]
		case '#':
			p.writeComment("  ", line[at:])
			line = strings.TrimRight(line[:at], " ")
		case 0:
			p.WriteString(line[:at] + "\\\n")
			line = line[at:]
		default:
			p.WriteString(line[:at] + string(quote) + "\\\n")
			line = string(quote) + line[at:]
		}
	}

	p.WriteString(line + "\n")
}

// writeComment adds text as wrapped "#" comment lines.
func (p *helpPage) writeComment(indent, text string) {
	for _, line := range render.Wrap(strings.TrimLeft(text, "# "), p.width-len(indent)-2) {
		p.WriteString(indent + "# " + line + "\n")
	}
}

// breakPoint returns the offset at which to break a shell command. kind is '#' at a comment and ' ' between
// words. Inside a word it is the open quote character, or 0 if the text is unquoted.
func breakPoint(line string, width int) (at int, kind rune) {
	start := len(line) - len(strings.TrimLeft(line, " "))
	var quote rune
	escaped := false

	for i, r := range line {
		switch {
		case i <= start || escaped:
		case quote == 0 && r == '#' && line[i-1] == ' ':
			return i, '#'
		case i > width-2:
		case quote == 0 && r == ' ':
			at, kind = i, ' '
		case kind != ' ':
			at, kind = i, quote
		}

		// Track the quotes and backslash escapes.
		switch {
		case escaped:
			escaped = false
		case r == '\\' && quote != '\'':
			escaped = true
		case r == quote:
			quote = 0
		case quote == 0 && (r == '\'' || r == '"'):
			quote = r
		}
	}

	return at, kind
}
