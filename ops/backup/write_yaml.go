package backup

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/text/yamltext"
)

// appendYAML appends a record as a YAML document, without the "---" separator.
func appendYAML(b []byte, r record) ([]byte, error) {
	if doc, ok := appendSimpleYAML(b, r); ok {
		return doc, nil
	}

	doc, err := yamltext.Marshal(r)
	if err != nil || !bytes.ContainsFunc(doc, isInvisible) {
		return append(b, doc...), err
	}

	// The YAML library does not escape invisible characters such as U+202E, which reverses the text in a
	// terminal or code review. Escape them here, which requires double-quoted strings.
	var fields yaml.Node
	if err := fields.Encode(r); err != nil {
		return b, err
	}
	quoteInvisible(&fields)
	doc, err = yamltext.Marshal(&fields)

	for _, c := range string(doc) {
		switch {
		case !isInvisible(c):
			b = utf8.AppendRune(b, c)
		case c <= 0xffff:
			b = fmt.Appendf(b, `\u%04X`, c)
		default:
			b = fmt.Appendf(b, `\U%08X`, c)
		}
	}
	return b, err
}

func quoteInvisible(n *yaml.Node) {
	if strings.ContainsFunc(n.Value, isInvisible) {
		n.Style = yaml.DoubleQuotedStyle
	}
	for _, part := range n.Content {
		quoteInvisible(part)
	}
}

func isInvisible(r rune) bool { return r >= utf8.RuneSelf && !unicode.IsPrint(r) }

// text is a string that survives a YAML round trip unchanged.
type text string

// MarshalYAML puts text between double quotes if another style could change it: YAML folds line
// breaks, and editors change blanks at the ends of lines.
func (t text) MarshalYAML() (any, error) {
	var style yaml.Style
	if s := string(t); strings.ContainsFunc(s, needsEscape) || strings.HasPrefix(s, "\n") || strings.HasPrefix(s, " ") ||
		strings.Contains(s, " \n") || strings.HasSuffix(s, " ") || strings.HasSuffix(s, "\n\n") || s == "\n" {
		style = yaml.DoubleQuotedStyle
	}
	return yamltext.String(string(t), style), nil
}

func needsEscape(r rune) bool {
	return r != '\n' && (!unicode.IsPrint(r) || r == unicode.ReplacementChar)
}
