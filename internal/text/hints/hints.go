// Package hints has the type of hints and remedies that name a command or a file. Each is a constant beside the code
// that gives it, and package advicetest fails unless a test has followed it.
package hints

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// Hint is the text of one piece of advice:
//
//	const removeTree hints.Hint = "`zooctl rm -r {path}` removes it with everything below it"
//
// Backticks enclose a line for sh. A {name} stands for a value that zooctl knows, and a word in capitals for one that
// only the user knows.
type Hint string

// Part is a piece of a Hint: fixed text, or the name of a value.
type Part struct {
	Text    string
	IsValue bool
	Command int // the number of the command that it belongs to, from 1; 0 outside commands
}

// Parts splits the hint at its backticks and values.
func (h Hint) Parts() []Part {
	var parts []Part
	for i, text := range strings.Split(string(h), "`") {
		command := 0
		if i%2 == 1 {
			command = (i + 1) / 2
		}
		for {
			before, rest, _ := strings.Cut(text, "{")
			name, after, found := strings.Cut(rest, "}")
			if !found {
				break
			}
			parts = append(parts, Part{before, false, command}, Part{name, true, command})
			text = after
		}
		parts = append(parts, Part{text, false, command})
	}
	return parts
}

// With returns the hint as a message shows it, with each command in single quotes. It takes one value for each name,
// in the order in which the names first appear. In a command, a value becomes one word of sh, and a []string one word
// for each element. A name without a value is shown in capitals.
func (h Hint) With(values ...any) string { return h.fill("'", shellquote.InHint, values) }

// Line is With for a hint that is one command and is shown by itself, without quotes around it.
func (h Hint) Line(values ...any) string { return h.fill("", shellquote.Word, values) }

func (h Hint) fill(mark string, quote func(string) string, values []any) string {
	var text []byte
	var names []string
	command := 0
	for _, part := range h.Parts() {
		if part.Command != command {
			text = append(text, mark...)
			command = part.Command
		}
		if !part.IsValue {
			text = append(text, part.Text...)
			continue
		}
		if !slices.Contains(names, part.Text) {
			names = append(names, part.Text)
		}
		switch i := slices.Index(names, part.Text); {
		case i >= len(values):
			text = append(text, strings.ToUpper(part.Text)...)
		case command == 0:
			text = fmt.Append(text, values[i])
		default:
			text = bytes.TrimSuffix(append(text, asWords(values[i], quote)...), []byte(" ")) // a list may be empty
		}
	}
	return string(text)
}

// Quoted is a value that is written for sh already, such as a pattern of files.
type Quoted string

func asWords(value any, quote func(string) string) string {
	if quoted, ok := value.(Quoted); ok {
		return string(quoted)
	}
	words, ok := value.([]string)
	if !ok {
		words = []string{fmt.Sprint(value)}
	}
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = quote(word)
		if strings.Contains(word, program) { // or Address would take it for the start of a command
			quoted[i] = strings.ReplaceAll(shellquote.Quote(word), program, "z''"+program[1:])
		}
	}
	return strings.Join(quoted, " ")
}

// File returns the name of a local file in a form that no command takes for a flag.
func File(name string) string {
	if strings.HasPrefix(name, "-") {
		return "./" + name
	}
	return name
}
