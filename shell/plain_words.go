package shell

import (
	"strings"
)

// Words parses text that contains one command per line and no operators, using the shell's quoting rules:
// JSON needs no quotes, ambiguous words are rejected, and JSON or a quoted string may span lines.
//
// It calls f with each command and its starting line number. It stops at the first error and returns it with
// that line number.
func Words(text string, f func(line int, words []string) error) (line int, err error) {
	var st statement
	finish := func() error {
		words, err := plainWords(st.take())
		if err != nil || len(words) == 0 {
			return err
		}
		return f(line, words)
	}

	number, left := 0, len(text)
	for next := range strings.Lines(text) {
		number++
		left -= len(next)
		if st.endsBefore(next, startsWithName) {
			if err := finish(); err != nil {
				return line, err
			}
		}

		if st.text.Len() == 0 {
			line = number
		}
		if !st.add(strings.TrimSuffix(next, "\n")) && left > 0 {
			continue
		}
		if err := finish(); err != nil {
			return line, err
		}
	}

	return 0, nil
}

func plainWords(line string) ([]string, error) {
	var words []string
	tokens, err := statementTokens(line)
	if err != nil {
		return nil, err
	}

	for i, t := range tokens {
		if t.operator || t.hereDoc {
			return nil, &SyntaxError{Column: t.from + 1, Reason: "shell operators are not supported in this input", fix: quote(line[t.from:t.to])}
		}
		if t.jsonErr != nil && !endsAtFirstLine(line[t.from:], startsWithName) {
			return nil, t.jsonErr
		}
		if t.err != nil {
			return nil, wordError(line, tokens[:i+1])
		}
		words = append(words, t.text)
	}
	return words, nil
}
