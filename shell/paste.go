package shell

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The library's editor holds one line of printable characters. Every other byte of pasted text is
// stored there as firstStandIn plus its value, which is an unassigned character.
const firstStandIn = 0xdff00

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

// symbol returns the character that the terminal shows for r.
func symbol(r rune) rune {
	switch {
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

// pastedAfter returns what to insert for text that is pasted after the beginning of a line. In the
// place of a value, text that would end the command early gets quotes: otherwise the command would
// store a part of it, and the rest would run.
func pastedAfter(line, text string) string {
	words, raw := unfinished(line)
	const valuePosition = 3 // after a command and a path
	if len(words) < valuePosition || raw != "" || toSystem[words[0]] != "" {
		return text
	}
	l := lexer{line: strings.TrimSuffix(text, "\n"), rules: typed}
	tokens := l.tokens()
	switch {
	case len(tokens) > 0 && tokens[0].operator && !strings.Contains(l.line, "\n"): // | jq .
		return text
	case slices.ContainsFunc(tokens[:min(2, len(tokens))], func(t token) bool { return t.here }): // - <<END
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
		some, text = statementsUpToSystem(text)
		all = append(all, some...)
	}
	return all
}

// statementsUpToSystem stops after the first line with "!", in which the quoting rules differ.
func statementsUpToSystem(text string) (all []string, rest string) {
	l := lexer{line: text, rules: typed}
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
		ended = t.operator && t.text == "\n" && !first
		first = t.operator
	}
	return append(all, text[start:]), ""
}
