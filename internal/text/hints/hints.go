// Package hints formats the hints that suggest a command or a file to the user. Each hint is a constant next
// to the code that prints it. Package hinttest checks that a test exercises every hint.
package hints

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// Hint is a template for a hint:
//
//	const removeTree hints.Hint = "`zooctl rm -r {path}` removes it with everything below it"
//
// Backticks enclose a shell command. {name} is a placeholder that zooctl fills in, and an uppercase word is a
// placeholder for the user to fill in.
type Hint string

// Part is a piece of a Hint: literal text or a placeholder's name.
type Part struct {
	Text    string
	IsValue bool
	Command int // 1-based index of the enclosing command; 0 outside commands
}

// Parts splits the hint at its backticks and {name} placeholders.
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

// With formats the hint for a message, with each command in single quotes. It takes one value per
// placeholder, in order of first appearance. Inside a command, a value is quoted as one shell word, and a
// []string as one word per element. A placeholder without a value is shown in uppercase.
func (h Hint) With(values ...any) string { return h.fill("'", shellquote.InHint, values) }

// Line is like With, but omits the quotes. It is for a hint that consists of one command.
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
			// An empty list must not leave an extra space.
			text = bytes.TrimSuffix(append(text, shellWords(values[i], quote)...), []byte(" "))
		}
	}
	return string(text)
}

// Quoted is a value that is already in shell syntax, such as a glob, and is inserted unchanged.
type Quoted string

func shellWords(value any, quote func(string) string) string {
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
		if strings.Contains(word, commandPrefix) { // keep WithTargetFlags from mistaking it for the start of a command
			quoted[i] = strings.ReplaceAll(shellquote.Quote(word), commandPrefix, "z''"+commandPrefix[1:])
		}
	}
	return strings.Join(quoted, " ")
}

// File prefixes a file name with "./" if it would look like a flag.
func File(name string) string {
	if strings.HasPrefix(name, "-") {
		return "./" + name
	}
	return name
}
