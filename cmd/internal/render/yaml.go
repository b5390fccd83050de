package render

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/yamltext"
)

// writeYAML writes v as YAML. It converts from the JSON encoding, so that both formats have the same fields
// in the same order. Each event of a stream is a separate document.
func (p Printer) writeYAML(w *bufio.Writer, v View) error {
	form, values := v.values()
	n := 0
	for value, err := range values {
		if err != nil {
			return err
		}

		node, err := yamlNode(value)
		if err != nil {
			return err
		}
		if form == shapeList {
			node = &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Content: []*yaml.Node{node}}
		}

		text, err := yamltext.Marshal(node)
		if err != nil {
			return err
		}
		if p.Terminal {
			text = escapeQuoted(text)
		}

		if form == shapeStream {
			w.WriteString("---\n")
		}
		if _, err := w.Write(text); err != nil {
			return err
		}
		if form == shapeStream {
			if err := w.Flush(); err != nil {
				return err
			}
		}
		n++
	}

	if form == shapeList && n == 0 {
		w.WriteString("[]\n")
	}
	return nil
}

func yamlNode(v any) (*yaml.Node, error) {
	text, err := compactJSON(v, false)
	if err != nil {
		return nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	return yamlValue(dec)
}

// yamlValue converts the next JSON value from dec to a YAML node.
func yamlValue(dec *json.Decoder) (*yaml.Node, error) {
	token, err := dec.Token()
	if err != nil {
		return nil, err
	}

	switch t := token.(type) {
	case json.Delim:
		return yamlCollection(dec, t)
	case string:
		return yamltext.String(t, yamlStringStyle(t)), nil
	case json.Number:
		return yamlNumber(t.String()), nil
	case bool:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: fmt.Sprint(t)}, nil
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Value: "null"}, nil
}

// yamlNumber converts a JSON number. YAML 1.1 accepts an exponent only if it is signed and the mantissa has a
// decimal point.
func yamlNumber(text string) *yaml.Node {
	if !strings.ContainsAny(text, ".eE") {
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!int", Value: text}
	}

	if digits, exponent, ok := strings.Cut(strings.ToLower(text), "e"); ok {
		if !strings.Contains(digits, ".") {
			digits += ".0"
		}
		if !strings.ContainsAny(exponent, "+-") {
			exponent = "+" + exponent
		}
		text = digits + "e" + exponent
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!float", Value: text}
}

// ambiguousScalar matches strings that resemble a boolean, number or timestamp. Not all of them need quotes,
// but they stay quoted for scripts that compare output.
var ambiguousScalar = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^((?i:y|n|yes|no|on|off)|=|<<` +
		`|[-+]?(0[xbo][[:xdigit:]_]+|(\d[\d_]*(:[0-5]?\d)*(\.[\d_]*)?|\.[\d_]+)([eE][-+]?\d+)?)` +
		`|\d{4}-\d\d?-\d\d?([Tt \t].*)?)$`)
})

// yamlStringStyle returns the quoting style for s. Strings with control characters or leading whitespace are
// double-quoted, because the other styles may not preserve them. So are strings that resemble another type.
func yamlStringStyle(s string) yaml.Style {
	if valuetext.Escape(s, "\n\t") != s || strings.HasPrefix(s, "\n") || strings.HasPrefix(s, "\t") || strings.HasPrefix(s, " ") {
		return yaml.DoubleQuotedStyle
	}
	if ambiguousScalar().MatchString(s) {
		return yaml.DoubleQuotedStyle
	}
	return 0
}

// yamlCollection reads the rest of the array or object that starts with open. Object keys are read like any
// other string value.
func yamlCollection(dec *json.Decoder, open json.Delim) (*yaml.Node, error) {
	node := &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq"}
	if open == '{' {
		node = &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map"}
	}

	for dec.More() {
		child, err := yamlValue(dec)
		if err != nil {
			return nil, err
		}
		node.Content = append(node.Content, child)
	}

	_, err := dec.Token()
	return node, err
}
