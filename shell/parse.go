package shell

import (
	"errors"
	"io"
	"strings"
)

// command is one command of a line.
type command struct {
	words             []string
	tokens            []token   // one per word
	statusWordIndexes []int     // the indexes of the words that are $?
	condition         string    // condition on the previous command: && or ||, or "" for none
	background        bool      // run in the background
	hereDoc           *string   // the here-document for stdin, or nil
	input             io.Reader // the output of the pipeline before it, or nil
	systemCommand     string    // a system shell command, which reads the output of words if there are any
}

// empty reports whether the command has no text.
func (c *command) empty() bool { return len(c.words) == 0 && c.systemCommand == "" }

// parse splits a line of a script into commands.
func parse(line string) ([]command, error) { return parseWith(line, startsWithName) }

// parseWith splits a line into commands. If startsCommand is nil, unfinished JSON is always an error. Otherwise see
// [endsAtFirstLine].
func parseWith(line string, startsCommand func(line string) bool) ([]command, error) {
	tokens, err := statementTokens(line)
	if err != nil {
		return nil, err
	}

	var all []command
	var c command
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		switch {
		case c.empty() && line[t.from] == '!':
			c.systemCommand = strings.TrimSpace(line[t.from+1:])
			if c.systemCommand == "" {
				return nil, &SyntaxError{Column: t.from + 1, Reason: "a command is missing after !"}
			}
			if historyReference().MatchString(line[t.from:]) {
				return nil, &SyntaxError{Column: t.from + 1, Reason: "!! and !N recall a command only at the start of a line in an interactive shell"}
			}
			return append(all, c), nil
		case t.jsonErr != nil && (startsCommand == nil || !endsAtFirstLine(line[t.from:], startsCommand)):
			return nil, t.jsonErr
		case t.err != nil:
			return nil, wordError(line, tokens[:i+1])
		case line[t.from] == '{' && curlyQuotedKey().MatchString(line[t.from:]):
			return nil, invalidJSON(line, t.from)
		case streamRedirectPattern().MatchString(line[t.from:t.to]):
			return nil, &SyntaxError{Column: t.from + 1, Reason: "this shell supports only the redirections > and >>, which apply to stdout; if this word is a value, it must be quoted", fix: quote(t.text)}
		case t.hereDoc:
			c.hereDoc = &t.body
		case !t.operator:
			if t.text == "$?" && t.to-t.from == len(t.text) {
				c.statusWordIndexes = append(c.statusWordIndexes, len(c.words))
			}
			c.words, c.tokens = append(c.words, t.text), append(c.tokens, t)
		case c.empty() && t.text == "\n":
		case c.empty():
			return nil, &SyntaxError{Column: t.from + 1, Reason: "a command is missing before " + t.text}
		case t.text == "<":
			return nil, &SyntaxError{Column: t.from + 1, Reason: "< is not supported in this shell; use --file to read a file, or quote < to pass it literally"}
		case systemPrefixByOperator[t.text] != "":
			if c.systemCommand, i, err = systemCommandAt(line, tokens, i); err != nil {
				return nil, err
			}
		default:
			c.background = t.text == "&"
			if c.background && (c.systemCommand != "" || c.hereDoc != nil) {
				return nil, &SyntaxError{Column: t.from + 1, Reason: "a command with |, > or << does not run in the background"}
			}

			all = append(all, c)
			c = command{}
			if t.text == "&&" || t.text == "||" {
				c.condition = t.text
			}
		}
	}

	if !c.empty() {
		return append(all, c), nil
	}
	if c.condition != "" {
		return nil, &SyntaxError{Column: len(line), Reason: "a command is missing after " + c.condition}
	}
	return all, nil
}

// systemPrefixByOperator maps each operator that hands over to the system shell to the prefix of the resulting shell
// command.
var systemPrefixByOperator = map[string]string{"|": " ", ">": "cat >", ">>": "cat >>"}

// systemCommandAt returns the system shell command for the pipe or redirection operator tokens[at], and the
// index of its last token. The command extends to the next separator, such as ";" or "&&".
func systemCommandAt(line string, tokens []token, at int) (text string, last int, err error) {
	t := tokens[at]
	end := len(line)
	for last = at; last+1 < len(tokens); last++ {
		next := tokens[last+1]
		if next.operator && systemPrefixByOperator[next.text] == "" && next.text != "<" {
			end = next.from
			break
		}
		if next.err != nil && next.err.terminator != "" {
			return "", 0, next.err
		}
	}

	text = line[t.to:end]
	if strings.TrimSpace(text) == "" {
		return "", 0, &SyntaxError{Column: t.from + 1, Reason: "nothing follows " + t.text}
	}
	return strings.TrimSpace(systemPrefixByOperator[t.text] + text), last, nil
}

// splitPartial splits a line that is still being typed. It returns the words of the last command and the raw
// text of the final word, which may be empty. After |, > or >>, that operator is the first word. It returns
// nil inside a comment or after "!".
func splitPartial(line string) (words []string, raw string) {
	l := lexer{line: line, dialect: native}
	tokens := l.tokens()
	if l.endsInComment {
		return nil, ""
	}

	first := 0
	for i, t := range tokens {
		switch {
		case i == first && line[t.from] == '!':
			return nil, ""
		case !t.operator || t.to == len(line):
		case systemPrefixByOperator[t.text] != "":
			first = i
		default:
			first = i + 1
		}
	}
	return typedWords(line, tokens[first:])
}

// statement accumulates input lines until they form a complete command. A command continues across lines
// inside quotes or JSON, in a here-document, or after a backslash.
type statement struct {
	text       strings.Builder
	terminator string // if set, only a line containing this text can complete the statement

	// These fields describe an unfinished JSON value.
	openBrackets int
	jsonColumn   int // where the value starts
	jsonLines    int // the lines after its first one, excluding blank lines and comments
	firstLineEnd int // the offset in text at which its first line ends
}

// maxCheckedJSONLines is the number of lines of a JSON value that are validated as they arrive. The rest is validated
// when the brackets are closed, because parsing after every line takes quadratic time.
const maxCheckedJSONLines = 100

// endsBefore reports whether the statement is complete without the next line of a script. See [endsAtFirstLine].
func (s *statement) endsBefore(line string, startsCommand func(line string) bool) bool {
	return s.openBrackets > 0 && s.jsonLines == 0 && !isBlankOrComment(line) && startsCommand(line)
}

// take returns the text of a script's statement, and resets s.
func (s *statement) take() string {
	text := s.text.String()
	if s.openBrackets > 0 && s.jsonLines == 0 {
		text = text[:s.firstLineEnd]
	}
	*s = statement{}
	return text
}

// add appends a line. It returns true if no more lines are needed, because the statement is either complete
// or invalid.
func (s *statement) add(line string) bool {
	begun := s.terminator != ""
	if begun {
		s.text.WriteByte('\n')
	}
	s.text.WriteString(line)

	if begun && !strings.Contains(line+"\n", s.terminator) {
		return false
	}

	if s.openBrackets > 0 {
		if isBlankOrComment(line) {
			return false
		}
		s.jsonLines++
		s.openBrackets += bracketBalance(line)
		if s.openBrackets > 0 && s.jsonLines > maxCheckedJSONLines {
			return false
		}
	}

	s.terminator, s.openBrackets = "", 0
	_, err := parseWith(s.text.String(), nil)
	if bad, ok := errors.AsType[*SyntaxError](err); ok {
		s.terminator, s.openBrackets = bad.terminator, bad.openBrackets
		if bad.Column != s.jsonColumn {
			s.jsonColumn = bad.Column
			s.jsonLines = 0
			s.firstLineEnd = s.text.Len()
		}
	}
	return s.terminator == ""
}
