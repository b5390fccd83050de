package javaconf

import (
	"errors"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Property is one key with its value.
type Property struct {
	Key, Value string
	Line       int // 1-based line on which the property starts; 0 if it is not from a file
}

// Properties splits text as java.util.Properties does: comments begin with # or !, a line that ends in an odd
// number of backslashes continues in the next one, the key ends at the first unescaped =, : or blank, and \t
// \n \r \f \uXXXX are escapes. A key may occur more than once; Java takes the last.
//
// Java reads every byte as a character of ISO 8859-1. This function keeps the bytes, so that a path in UTF-8
// names the right file.
func Properties(text string) ([]Property, error) {
	var all []Property
	s := scanner{rest: text}
	for s.next() {
		key, value := cutKey(s.logical)
		p := Property{Line: s.start}
		var err error
		if p.Key, err = unescape(key); err == nil {
			p.Value, err = unescape(value)
		}
		if err != nil {
			return all, &Error{Line: s.start, Reason: err.Error()}
		}

		all = append(all, p)
	}
	return all, nil
}

// scanner joins continued physical lines into logical lines.
type scanner struct {
	rest    string
	line    int    // number of the last physical line read
	start   int    // line number at which the logical line starts
	logical string // current logical line, without leading whitespace
}

const blanks = " \t\f"

// next finds the next logical line that has a property.
func (s *scanner) next() bool {
	var b strings.Builder
	joined := false
	for s.rest != "" {
		physicalLine := s.physicalLine()
		physicalLine = strings.TrimLeft(physicalLine, blanks)
		if !joined {
			if physicalLine == "" || physicalLine[0] == '#' || physicalLine[0] == '!' {
				continue
			}
			s.start = s.line
		}

		if body, ok := cutContinuation(physicalLine); ok {
			b.WriteString(body)
			joined = true
			continue
		}

		b.WriteString(physicalLine)
		if b.Len() == 0 { // the logical line contained only a continuation backslash
			joined = false
			continue
		}
		break
	}

	s.logical = b.String()
	return s.logical != ""
}

// physicalLine consumes and returns the next physical line, without its \n, \r or \r\n terminator.
func (s *scanner) physicalLine() string {
	s.line++
	i := strings.IndexAny(s.rest, "\r\n")
	if i < 0 {
		line := s.rest
		s.rest = ""
		return line
	}

	line, end := s.rest[:i], i+1
	if strings.HasPrefix(s.rest[i:], "\r\n") {
		end++
	}
	s.rest = s.rest[end:]
	return line
}

// cutContinuation reports whether the next line continues this one, and returns the line without the final
// backslash.
func cutContinuation(line string) (string, bool) {
	n := len(line) - len(strings.TrimRight(line, `\`))
	if n%2 == 0 {
		return line, false
	}
	return line[:len(line)-1], true
}

// cutKey splits a logical line into key and value, without decoding escape sequences.
func cutKey(line string) (key, value string) {
	end := len(line)
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++ // the next character is part of the key
			continue
		}
		if strings.IndexByte("=:"+blanks, line[i]) >= 0 {
			end = i
			break
		}
	}

	value = strings.TrimLeft(line[end:], blanks)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], blanks)
	}
	return line[:end], value
}

var errEscape = errors.New(`\u must be followed by four hexadecimal digits; use forward slashes instead of backslashes in file paths`)

// unescape resolves escapes. Before any other character, a backslash is dropped.
func unescape(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}

	var b strings.Builder
	var units []uint16 // consecutive \u escapes, which may form surrogate pairs
	flush := func() {
		for _, r := range utf16.Decode(units) {
			b.WriteRune(r)
		}
		units = units[:0]
	}

	for i := 0; i < len(s); i++ {
		if s[i] != '\\' || i+1 == len(s) {
			flush()
			b.WriteByte(s[i])
			continue
		}

		i++
		if s[i] == 'u' {
			if len(s) < i+5 {
				return "", errEscape
			}
			n, err := strconv.ParseUint(s[i+1:i+5], 16, 16)
			if err != nil {
				return "", errEscape
			}
			units = append(units, uint16(n))
			i += 4
			continue
		}

		flush()
		_, size := utf8.DecodeRuneInString(s[i:])
		b.WriteString(unescapeChar(s[i : i+size]))
		i += size - 1
	}

	flush()
	return b.String(), nil
}

func unescapeChar(escaped string) string {
	switch escaped {
	case "t":
		return "\t"
	case "n":
		return "\n"
	case "r":
		return "\r"
	case "f":
		return "\f"
	}
	return escaped
}
