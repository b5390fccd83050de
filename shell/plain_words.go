package shell

import (
	"strings"
)

// Words splits text that has one command to a line and no operators, as the shell splits its own lines:
// JSON needs no quotes, ambiguous words are refused, and a quote may continue on the next line.
//
// It calls f with each command and the number of its first line. The first error ends it, and is returned
// with that number.
func Words(text string, f func(line int, words []string) error) (line int, err error) {
	var st statement
	number, left := 0, len(text)
	for next := range strings.Lines(text) {
		number++
		left -= len(next)
		if st.text.Len() == 0 {
			line = number
		}
		if !st.add(strings.TrimSuffix(next, "\n")) && left > 0 {
			continue
		}
		words, err := plainWords(st.text.String())
		if err == nil && len(words) > 0 {
			err = f(line, words)
		}
		if err != nil {
			return line, err
		}
		st = statement{}
	}
	return 0, nil
}

func plainWords(line string) ([]string, error) {
	var words []string
	l := lexer{line: line, rules: typed}
	for _, t := range l.tokens() {
		if t.operator || t.here {
			return nil, &SyntaxError{Column: t.from + 1, Reason: "operators do not work here", form: quote(line[t.from:t.to])}
		}
		if t.err != nil {
			return nil, t.err
		}
		words = append(words, t.text)
	}
	return words, nil
}
