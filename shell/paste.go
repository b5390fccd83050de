package shell

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// go-prompt's buffer can hold only one line of printable characters. Any other byte b is stored there as a
// stand-in, the unassigned code point firstStandIn+b.
const firstStandIn = 0xdff00

// editorNewline is the stand-in for a newline.
const editorNewline = string(rune(firstStandIn + '\n'))

// firstLine returns the editor's text up to its first newline.
func firstLine(text string) string {
	line, _, _ := strings.Cut(text, editorNewline)
	return line
}

// lastLine returns the editor's text after its last newline.
func lastLine(text string) string {
	if i := strings.LastIndex(text, editorNewline); i >= 0 {
		return text[i+len(editorNewline):]
	}
	return text
}

func isStandIn(r rune) bool { return r >= firstStandIn && r <= firstStandIn+0xff }

// toEditor replaces the bytes that the editor cannot hold by their stand-ins.
func toEditor(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, needsStandIn) {
		return text
	}

	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if needsStandIn(r) || (r == utf8.RuneError && size == 1) {
			for i := range size {
				b.WriteRune(firstStandIn + rune(text[i]))
			}
		} else {
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

func needsStandIn(r rune) bool { return unicode.IsControl(r) || isStandIn(r) }

// fromEditor is the inverse of toEditor.
func fromEditor(line string) string {
	var b strings.Builder
	for _, r := range line {
		if isStandIn(r) {
			b.WriteByte(byte(r - firstStandIn))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// displayRune returns a visible symbol for a stand-in, such as ↵ for a newline. It drops the zero-width joiner and
// the emoji variation selector, because terminals disagree on the width of the sequences that they form.
func displayRune(r rune) rune {
	switch {
	case r == '\u200d', r == '\ufe0f':
		return -1
	case !isStandIn(r):
		return r
	case r == firstStandIn+'\n':
		return '↵'
	case r == firstStandIn+'\t':
		return '⇥'
	case r < firstStandIn+' ':
		return '␀' + r - firstStandIn
	}
	return '␦'
}

// valuePosition is the number of the first word that can be a value. It follows a command and a path.
const valuePosition = 3

// quotePaste returns what to insert when text is pasted after line. In the position of a value, text that
// would terminate the command early is quoted. Otherwise the command would store only part of the value, and
// the rest would run as commands.
func quotePaste(line, text string) string {
	words, raw := splitPartial(line)
	if len(words) < valuePosition || raw != "" || systemPrefixByOperator[words[0]] != "" {
		return text
	}

	l := lexer{line: strings.TrimSuffix(text, "\n"), dialect: native}
	tokens := l.tokens()
	switch {
	case len(tokens) > 0 && tokens[0].operator && !strings.Contains(l.line, "\n"): // a pipeline tail, such as "| jq ."
		return text
	// The text starts a here-document, such as "- <<END".
	case slices.ContainsFunc(tokens[:min(2, len(tokens))], func(t token) bool { return t.hereDoc }):
		return text
	case l.endsInComment, slices.ContainsFunc(tokens, func(t token) bool { return t.operator }):
		return quote(text)
	case strings.Contains(text, "\t") && (len(tokens) != 1 || tokens[0].to-tokens[0].from < len(l.line)):
		return quote(text)
	}
	return text
}

// splitStatements splits pasted lines into the statements that a user would have entered one by one.
func splitStatements(text string) []string {
	var all []string
	for text != "" {
		var some []string
		some, text = splitThroughShellEscape(text)
		all = append(all, some...)
	}
	return all
}

// splitThroughShellEscape splits text into statements, stopping after the first "!" line, whose quoting rules
// differ. rest is the remaining text.
func splitThroughShellEscape(text string) (all []string, rest string) {
	l := lexer{line: text, dialect: native}
	start := 0
	first := true // the token begins a command
	ended := false

	for _, t := range l.tokens() {
		if ended {
			end := strings.LastIndexByte(text[:t.from], '\n')
			all = append(all, text[start:end])
			start = end + 1
		}
		if first && text[t.from] == '!' {
			line, rest, _ := strings.Cut(text[t.from:], "\n")
			return append(all, text[start:t.from]+line), rest
		}
		if t.jsonErr != nil { // the end of the value is unknown
			break
		}
		ended = t.operator && t.text == "\n" && !first
		first = t.operator
	}
	return append(all, text[start:]), ""
}
