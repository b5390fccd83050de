package javaconf

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// isScript reports whether text assigns a variable with JVM flags, as java.env and zookeeper-env.sh do.
func isScript(text string) bool {
	for line := range strings.Lines(text) {
		for word := range strings.FieldsSeq(line) {
			if word[0] == '#' || word[0] == '!' { // a comment, also in a properties file
				break
			}
			name, _, assigns := strings.Cut(word, "=")
			if assigns && isFlagVariable(strings.TrimSuffix(name, "+")) {
				return true
			}
		}
	}
	return false
}

func isFlagVariable(name string) bool {
	return name == ServerFlags || slices.Contains(flagVariables(ClientFlags), name)
}

// variable is a shell variable assigned in a script.
type variable struct {
	value   string
	line    int
	evalErr error // set if the value cannot be determined without running a shell
}

// scriptParser parses the variable assignments in a shell script. It executes nothing, because importing a settings
// file must be safe.
type scriptParser struct {
	text            string
	line            int
	expansionBudget int // bytes that expansions may still add
	getenv          func(string) string
	variables       map[string]variable
}

// addScript adds the client JVM flags that a shell script assigns to variables such as CLIENT_JVMFLAGS.
func (l *Loader) addScript(file, text string) error {
	s := scriptParser{
		text:            text,
		line:            1,
		expansionBudget: MaxFile,
		getenv:          l.Getenv,
		variables: map[string]variable{
			"ZOOCFGDIR": {value: filepath.Dir(file)}, // Apache's scripts read java.env from this directory
		},
	}
	for s.text != "" {
		if err := s.parseStatement(); err != nil {
			return needsShellError(s.line, err)
		}
	}

	for _, name := range flagVariables(ClientFlags) {
		v := s.variables[name]
		if v.evalErr != nil {
			return needsShellError(v.line, v.evalErr)
		}
		if err := l.addVariable(name, v.value, Setting{File: file, Line: v.line}); err != nil {
			return err
		}
	}
	return nil
}

func needsShellError(line int, why error) error {
	return errorAt(line, "%v; evaluate the script in a shell and pass the resulting flags instead: <(. FILE; echo $KAFKA_OPTS $CLIENT_JVMFLAGS $JVMFLAGS)", why)
}

// parseStatement records the variable assignments up to the next newline or semicolon. Any command other than
// export is an error.
func (s *scriptParser) parseStatement() error {
	exports := false
	last := ""
	for s.skipBlanks() {
		line := s.line
		word, err := s.parseWord()
		if err != nil {
			return err
		}

		name, value, assigns := strings.Cut(word.value, "=")
		name, appends := strings.CutSuffix(name, "+")
		switch {
		case assigns && isVariableName(name):
			v := variable{value: value, line: line, evalErr: word.evalErr}
			if appends {
				v = s.variables[name].concat(v)
			}
			s.variables[name] = v
			last = name
		case word.value == "export":
			exports = true
		case exports && isVariableName(word.value):
		case last != "" && strings.HasPrefix(word.value, "-"):
			// Environment files of systemd and Docker allow unquoted spaces.
			word.value = " " + word.value
			word.line = line
			s.variables[last] = s.variables[last].concat(word)
		default:
			return errors.New("not a variable assignment")
		}

		// Charge for copying, since repeated appends take quadratic time.
		s.expansionBudget -= len(s.variables[last].value) / 16
		if s.expansionBudget < 0 {
			return errTooLarge
		}
	}
	return nil
}

var errTooLarge = errors.New("the expanded variables are too large")

func (v variable) concat(more variable) variable {
	more.value = v.value + more.value
	if v.evalErr != nil {
		more.evalErr = v.evalErr
	}
	return more
}

// skipBlanks skips whitespace and comments, and reports whether the statement has another word.
func (s *scriptParser) skipBlanks() bool {
	for s.text != "" {
		switch c := s.text[0]; {
		case c == '\n' || c == ';':
			s.consume(1)
			return false
		case c <= ' ':
			s.consume(1)
		case strings.HasPrefix(s.text, "\\\n"):
			s.consume(2)
		case c == '#':
			comment, _, _ := strings.Cut(s.text, "\n")
			s.consume(len(comment))
		default:
			return true
		}
	}
	return false
}

func (s *scriptParser) consume(n int) string {
	taken := s.text[:n]
	s.text = s.text[n:]
	s.line += strings.Count(taken, "\n")
	return taken
}

// parseWord reads a word, without its quotes and with its variables expanded.
func (s *scriptParser) parseWord() (variable, error) {
	var b strings.Builder
	var unknown error
	var quote byte
	for s.text != "" && (quote != 0 || (s.text[0] > ' ' && s.text[0] != ';')) {
		switch c := s.consume(1)[0]; {
		case quote != 0 && c == quote:
			quote = 0
		case quote == '\'':
			b.WriteByte(c)
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case c == '\\' && s.text != "" && (quote == 0 || strings.IndexByte("$`\"\\\n", s.text[0]) >= 0):
			b.WriteString(strings.TrimSuffix(s.consume(1), "\n"))
		case c == '`', c == '$' && strings.HasPrefix(s.text, "("), quote == 0 && strings.IndexByte("&|<>()", c) >= 0:
			return variable{}, errors.New("shell commands are not supported")
		case c == '$':
			v := s.parseExpansion()
			if v.evalErr != nil {
				unknown = v.evalErr
			}

			s.expansionBudget -= len(v.value)
			if s.expansionBudget < 0 {
				return variable{}, errTooLarge
			}
			b.WriteString(v.value)
		default:
			b.WriteByte(c)
		}
	}

	if quote != 0 {
		return variable{}, errors.New("unterminated quoted string")
	}
	return variable{value: b.String(), evalErr: unknown}, nil
}

// parseExpansion reads what follows a dollar sign: NAME, {NAME} or {NAME:-DEFAULT}.
func (s *scriptParser) parseExpansion() variable {
	if !strings.HasPrefix(s.text, "{") {
		name := s.consume(nameLength(s.text))
		if name == "" {
			return variable{value: "$"}
		}
		return s.lookUp(name)
	}

	inner, _, _ := strings.Cut(s.text[1:], "}")
	s.consume(min(len(inner)+2, len(s.text)))
	name, fallback, hasFallback := strings.Cut(inner, ":-")
	if !isVariableName(name) || strings.ContainsAny(fallback, "$`\"'\\") {
		return variable{evalErr: errors.New("this form of ${…} is not supported")}
	}

	v := s.lookUp(name)
	if hasFallback && v.value == "" && s.variables[name].evalErr == nil {
		return variable{value: fallback}
	}
	return v
}

// lookUp returns a variable from the script, falling back to the environment. Variables that hold JVM flags
// never come from the environment.
func (s *scriptParser) lookUp(name string) variable {
	if v, found := s.variables[name]; found || isFlagVariable(name) {
		return v
	}
	if value := s.getenv(name); value != "" {
		return variable{value: value}
	}
	if name != strings.ToUpper(name) { // hide the name: it may be part of a password that contains a dollar sign
		name = "…"
	}
	return variable{evalErr: fmt.Errorf("$%.60s is not set", name)}
}

func isVariableName(text string) bool { return text != "" && nameLength(text) == len(text) }

func nameLength(text string) int {
	rest := strings.TrimLeftFunc(text, func(r rune) bool {
		return r == '_' || (r >= '0' && r <= '9') || (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z')
	})
	return len(text) - len(rest)
}
