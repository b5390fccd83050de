package javaconf

import "strings"

type tokenKind int

const (
	endOfText   tokenKind = iota
	word                  // with or without quotes
	punctuation           // one of {};=
)

type token struct {
	kind tokenKind
	text string
}

func (t token) isPunctuation(text string) bool { return t.kind == punctuation && t.text == text }

// jaasScanner tokenizes a JAAS file.
type jaasScanner struct {
	text string
	line int
}

func (s *jaasScanner) expect(text string) error {
	got, err := s.next()
	if err == nil && !got.isPunctuation(text) {
		return errorAt(s.line, "%q is missing", text)
	}
	return err
}

func (s *jaasScanner) next() (token, error) {
	if err := s.skipSpaceAndComments(); err != nil || s.text == "" {
		return token{}, err
	}

	switch c := s.text[0]; {
	case strings.IndexByte("{};=", c) >= 0:
		s.text = s.text[1:]
		return token{punctuation, string(c)}, nil
	case c == '"' || c == '\'':
		return s.scanQuoted(c)
	}

	end := 1
	for end < len(s.text) && !endsWord(s.text[end:]) {
		end++
	}
	text := s.text[:end]
	if strings.ContainsAny(text, "“”„‘’") {
		return token{}, errorAt(s.line, `typographic quotes do not quote: type "`)
	}

	s.text = s.text[end:]
	return token{word, text}, nil
}

func endsWord(rest string) bool {
	return rest[0] <= ' ' || strings.IndexByte(`{};="'`, rest[0]) >= 0 || strings.HasPrefix(rest, "//") || strings.HasPrefix(rest, "/*")
}

func (s *jaasScanner) scanQuoted(quote byte) (token, error) {
	var b strings.Builder
	for rest := s.text[1:]; rest != ""; {
		c := rest[0]
		rest = rest[1:]

		switch {
		case c == quote:
			s.text = rest
			return token{word, b.String()}, nil
		case c == '\n' || c == '\r':
			return token{}, errorAt(s.line, "unterminated quoted string at the end of the line")
		case c == '\\' && rest != "":
			rest = writeEscape(&b, rest)
		default:
			b.WriteByte(c)
		}
	}
	return token{}, errorAt(s.line, "unterminated quoted string")
}

// writeEscape decodes the escape sequence after a backslash into b, and returns the remaining text. Like
// Java, it supports C's letter and octal escapes.
func writeEscape(b *strings.Builder, rest string) string {
	code, digits := rune(0), 0
	for digits < min(3, len(rest)) && rest[digits] >= '0' && rest[digits] <= '7' && code < 0o40 {
		code = code*8 + rune(rest[digits]-'0')
		digits++
	}
	if digits > 0 {
		b.WriteRune(code)
		return rest[digits:]
	}

	if i := strings.IndexByte("abfnrtv", rest[0]); i >= 0 {
		b.WriteByte("\a\b\f\n\r\t\v"[i])
	} else {
		b.WriteByte(rest[0])
	}
	return rest[1:]
}

// skipSpaceAndComments skips blanks and comments.
func (s *jaasScanner) skipSpaceAndComments() error {
	for s.text != "" {
		end := 1
		switch {
		case s.text[0] <= ' ':
		case strings.HasPrefix(s.text, "//"), s.text[0] == '#':
			end = strings.IndexAny(s.text, "\r\n")
			if end < 0 {
				end = len(s.text)
			}
		case strings.HasPrefix(s.text, "/*"):
			i := strings.Index(s.text[2:], "*/")
			if i < 0 {
				return errorAt(s.line, "unterminated comment")
			}
			end = i + 4
		default:
			return nil
		}

		s.line += strings.Count(s.text[:end], "\n")
		s.text = s.text[end:]
	}
	return nil
}
