package shell

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// maxHighlighted is the maximum length in bytes of a highlighted line. Every key press rescans the whole
// line.
const maxHighlighted = 8 << 10

// highlight colours a line using the shell's own lexer, so that the colours match how the line will be
// parsed.
func (s *Shell) highlight(line string) palette.Text {
	if len(line) > maxHighlighted {
		return palette.Text{Plain: line}
	}

	l := lexer{line: line, dialect: native}
	h := highlighter{Shell: s, text: palette.Text{Plain: line}}
	after := "" // the operator before the command
	for tokens := l.tokens(); len(tokens) > 0; {
		n := slices.IndexFunc(tokens, func(t token) bool { return t.operator })
		if n < 0 {
			n = len(tokens)
		}
		h.addCommand(tokens[:n], after)
		if n < len(tokens) {
			h.skipTo(tokens[n].from)
			h.add(tokens[n].to, palette.Operator)
			after = tokens[n].text
			n++
		}
		tokens = tokens[n:]
	}

	h.skipTo(len(line))
	return h.text
}

// highlighter colours a line from left to right.
type highlighter struct {
	*Shell
	text            palette.Text
	offset          int  // the offset up to which the line has been styled
	inSystemCommand bool // the rest of the line follows a "!" and is for sh
}

// add applies style to the text from h.at to the offset to.
func (h *highlighter) add(to int, style palette.Style) {
	if style != palette.Plain && to > h.offset {
		h.text.Spans = append(h.text.Spans, palette.Span{From: h.offset, To: to, Style: style})
	}
	h.offset = max(h.offset, to)
}

// skipTo styles the text between tokens: whitespace, comments and here-document bodies.
func (h *highlighter) skipTo(to int) {
	gap := h.text.Plain[h.offset:max(h.offset, to)]
	h.add(to-len(strings.TrimLeft(gap, " \t")), palette.Plain)
	h.add(to, palette.Faint)
}

// addCommand colours the words between two operators.
func (h *highlighter) addCommand(tokens []token, after string) {
	if len(tokens) == 0 {
		return
	}

	if first := tokens[0]; systemPrefixByOperator[after] == "" && !h.inSystemCommand && h.text.Plain[first.from] == '!' {
		h.skipTo(first.from)
		h.add(first.from+1, palette.Operator)
		h.inSystemCommand = true
		if first.to == h.offset {
			h.addCommand(tokens[1:], after)
			return
		}
	}

	ours := !h.inSystemCommand && systemPrefixByOperator[after] == ""
	names := h.nameStyles(tokens, after)
	flagsEnded := false
	for i, t := range tokens {
		h.skipTo(t.from)
		switch raw := h.text.Plain[t.from:t.to]; {
		case ours && h.isInvalid(t):
			h.add(t.to, palette.Bad)
		case names[i] != palette.Plain:
			h.add(t.to, names[i])
		case t.hereDoc, raw == "$?":
			h.add(t.to, palette.Operator)
		case raw == "--", !flagsEnded && flagNamePattern().MatchString(raw):
			flagsEnded = raw == "--"
			h.add(t.from+max(len(flagNamePattern().FindString(raw)), len("--")), palette.Flag)
			h.addQuotes(t.to)
		default:
			h.addQuotes(t.to)
		}
	}
}

// nameStyles returns the style of each word that names the command.
func (h *highlighter) nameStyles(tokens []token, after string) []palette.Style {
	styles := make([]palette.Style, len(tokens))
	switch {
	case after == ">", after == ">>", after == "<": // a redirection target is a file name, not a command
		return styles
	case h.inSystemCommand, after == "|":
		styles[0] = palette.Command // assume it is valid; only sh can tell
		return styles
	}

	words := make([]string, len(tokens))
	for i, t := range tokens {
		words[i] = t.text
	}

	names, known := h.FindCommand(words)
	for _, i := range names {
		styles[i] = palette.Command
	}
	if !known && len(names) > 0 {
		styles[names[len(names)-1]] = palette.Bad
	}
	return styles
}

// isInvalid reports whether t has a syntax error, other than an unfinished construct or a trailing ";" that a
// command may still follow.
func (h *highlighter) isInvalid(t token) bool {
	return t.err != nil && t.err.terminator == "" && strings.TrimSpace(h.text.Plain[t.to:]) != ";"
}

var (
	flagNamePattern = lazyregexp.New(`^--?[A-Za-z][\w.-]*=?`)
	// quotedPartPattern matches a backslash escape or a quoted string, whose closing quote may be missing.
	quotedPartPattern = lazyregexp.New(`(?s)\\.|\$'(?:\\.|[^'])*'?|'[^']*'?|"(?:\\.|[^"])*"?`)
)

// addQuotes colours the quoted parts of the rest of a word.
func (h *highlighter) addQuotes(to int) {
	from := h.offset
	if word := h.text.Plain[from:to]; strings.ContainsAny(word, `'"`) {
		for _, part := range quotedPartPattern().FindAllStringIndex(word, -1) {
			if word[part[0]] != '\\' {
				h.add(from+part[0], palette.Plain)
				h.add(from+part[1], palette.Quoted)
			}
		}
	}
	h.add(to, palette.Plain)
}

// promptStatusPattern matches the status prefixes of a prompt, such as "(not connected) ".
var promptStatusPattern = lazyregexp.New(`^(\([^()]*\) )*`)

// highlightPrompt colours the prompt.
func highlightPrompt(prompt string) palette.Text {
	states := promptStatusPattern().FindString(prompt)
	return palette.Join(palette.Warning.Text(states), palette.Prompt.Text(prompt[len(states):]))
}
