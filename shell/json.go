package shell

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// scanJSON returns the length of the JSON value at the start of text, or the length up to the error. The error is
// io.ErrUnexpectedEOF if more lines could complete the value.
func scanJSON(text string) (int, error) {
	d := json.NewDecoder(io.MultiReader(strings.NewReader(text), strings.NewReader("\n")))
	err := d.Decode(new(json.RawMessage))
	if bad, ok := errors.AsType[*json.SyntaxError](err); ok {
		return min(int(bad.Offset), len(text)), err
	} else if err != nil {
		return len(text), err
	}
	return int(d.InputOffset()), nil
}

// isOpenJSON reports whether line, which must not be empty, is the first line of a longer JSON object or array.
func isOpenJSON(line string) bool {
	if line[0] != '{' && line[0] != '[' {
		return false
	}
	_, err := scanJSON(line)
	return errors.Is(err, io.ErrUnexpectedEOF)
}

// jsonEnd returns the end offset of the JSON object or array that starts at offset from, or 0 if there is none. JSON is
// lexed as one literal word so that it keeps its quotes and newlines. JSON that contains neither also yields 0.
//
// The error describes an argument that is still open at the end of its first line, and is unfinished or invalid.
func (l *lexer) jsonEnd(from int) (int, *SyntaxError) {
	if l.dialect != native || from < l.skipJSONUntil || (l.line[from] != '{' && l.line[from] != '[') {
		return 0, nil
	}

	n, err := scanJSON(l.line[from:])
	value, to := l.line[from:from+n], from+n
	if err != nil {
		l.skipJSONUntil = to
	} else if l.isWordEnd(to) && strings.ContainsAny(value, "\"\n") {
		return to, nil
	}

	unfinished := errors.Is(err, io.ErrUnexpectedEOF)
	switch first, _, multiLine := strings.Cut(value, "\n"); {
	case !unfinished && (!multiLine || !isOpenJSON(first)), !l.argumentCanContinue():
		return 0, nil
	case unfinished:
		return 0, &SyntaxError{Column: from + 1, Reason: "the JSON value is not closed", terminator: "\n", openBrackets: bracketBalance(value)}
	}

	// Later lines are irrelevant, and copying them would take quadratic time.
	rest, _, _ := strings.Cut(l.line[to:], "\n")
	return 0, invalidJSON(l.line[:min(to+len(rest)+1, len(l.line))], from)
}

// invalidJSON returns the error for the invalid JSON value that starts at offset from.
func invalidJSON(line string, from int) *SyntaxError {
	value := line[from:]
	offset, reason := errtext.JSON(value)
	const advice = "; correct it, or quote a value that is not JSON"
	if strings.Contains(value[:offset], "\n") {
		return &SyntaxError{Reason: "the multi-line value is not valid JSON: " + errtext.Position(value, offset) + ": " + reason + advice}
	}
	return &SyntaxError{Column: utf8.RuneCountInString(line[:from+offset]) + 1, Reason: "the value is not valid JSON: " + reason + advice}
}

// wordError returns the error for the last of tokens, which is invalid. A typo makes a JSON value fall apart into
// words with ambiguous quotes, and then the JSON error is the useful one.
func wordError(line string, tokens []token) *SyntaxError {
	bad := tokens[len(tokens)-1]
	start, open := -1, 0
	for _, t := range tokens {
		if open <= 0 || t.operator {
			start, open = -1, 0
		}
		if start < 0 && (line[t.from] == '{' || line[t.from] == '[') {
			start = t.from
		}
		if start >= 0 {
			open += bracketBalance(line[t.from:t.to])
		}
	}

	if start < 0 || bad.err.terminator != "" || !strings.ContainsAny(line[start:bad.to], `"'`) {
		return bad.err
	}

	err := invalidJSON(line, start)
	isObject := strings.HasPrefix(line[start:], `{"`) && line[bad.to-1] == '}'
	if start == bad.from && open == 0 && !isObject { // the word is complete, so it may be other text in brackets
		err.fix = bad.err.fix
	}
	return err
}

// curlyQuotedKey matches a JSON object that a word processor has altered, if a space splits it.
var curlyQuotedKey = lazyregexp.New(`^\{ *[“‘][^\s}]*[”’] *: [^}]*\}`)

// argumentCanContinue reports whether the next word is an argument that may span lines. That excludes command names,
// text for the system shell, and lines that a here-document follows.
func (l *lexer) argumentCanContinue() bool {
	if len(l.scanned) == 0 || len(l.pendingHereDocs) > 0 {
		return false
	}
	for i, t := range slices.Backward(l.scanned) {
		if t.operator {
			return i < len(l.scanned)-1 && systemPrefixByOperator[t.text] == ""
		}
	}
	return true
}

// bracketBalance returns the number of brackets that some lines of JSON open, minus the number that they close.
func bracketBalance(lines string) (open int) {
	inString := false
	for i := 0; i < len(lines); i++ {
		switch c := lines[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{', c == '[':
			open++
		case c == '}', c == ']':
			open--
		}
	}
	return open
}

func isBlankOrComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#'
}

// endsAtFirstLine reports whether a command or the end of the script follows the first line of text. An open bracket in
// that line is then an ordinary character, as in "set /separator [".
func endsAtFirstLine(text string, startsCommand func(line string) bool) bool {
	_, rest, _ := strings.Cut(text, "\n")
	for line := range strings.Lines(rest) {
		if !isBlankOrComment(line) {
			return startsCommand(line)
		}
	}
	return true
}

// quotedCommand matches a quoted word that a path follows, which cannot be JSON.
var quotedCommand = lazyregexp.New(`^\s*["'](\w+)["'](\s+/([^/*]|$))`)

// startsCommand reports whether line, which must not be blank, starts with a command. Double quotes are removed only
// before a path, because "get" is also a JSON string.
func (s *Shell) startsCommand(line string) bool {
	line = quotedCommand().ReplaceAllString(line, "$1$2")
	words := strings.Fields(strings.ReplaceAll(line, ";", " ;"))
	if words[0][0] == '!' || strings.HasPrefix(words[0], "--") {
		return true
	}
	words[0] = strings.Trim(words[0], "'")
	if s.FindCommand == nil {
		return startsWithName(line)
	}
	names, known := s.FindCommand(words)
	return known && len(names) > 0
}

// startsWithName replaces [Shell.startsCommand] where the commands are unknown.
func startsWithName(line string) bool {
	word := strings.Fields(quotedCommand().ReplaceAllString(line, "$1$2"))[0]
	return strings.TrimFunc(word, unicode.IsLetter) == "" && !json.Valid([]byte(word))
}
