// Package yamltext is the one writer of YAML. The library quotes by YAML 1.2, but PyYAML and SnakeYAML read 1.1, in
// which more words are no strings.
package yamltext

import (
	"bytes"
	"errors"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// notAString matches what YAML 1.1 reads as a boolean, a special key, a number or a time.
var notAString = lazyregexp.New(`^([yYnN]|[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF|=|<<` +
	`|[-+]?(0b[01_]+|0x[[:xdigit:]_]+|0[0-7_]*|[1-9][\d_]*(:[0-5]?\d)*)` +
	`|[-+]?(\d[\d_]*(:[0-5]?\d)+\.[\d_]*|(\d[\d_]*\.[\d_]*|\.[\d_]+)([eE][-+]\d+)?)` +
	`|\d{4}-\d\d-\d\d|\d{4}-\d\d?-\d\d?([Tt]|[ \t]+)\d\d?:\d\d:\d\d(\.\d*)?([ \t]*(Z|[-+]\d\d?(:\d\d)?))?)$`)

// String returns the node of a string, in a style or else in the plainest that every reader takes for this string.
func String(s string, style yaml.Style) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s, Style: style}
	Quote(n)
	return n
}

// Quote puts those plain strings of a node between quotes that a reader would take for something else.
func Quote(n *yaml.Node) {
	if n.Kind == yaml.ScalarNode && n.Tag == "!!str" && n.Style == 0 && notAString().MatchString(n.Value) {
		n.Style = yaml.DoubleQuotedStyle
	}
	for _, part := range n.Content {
		Quote(part)
	}
}

// Marshal returns a document. Its strings must come from [String], or have passed [Quote], unless they have a form
// that no reader mistakes, as paths do.
func Marshal(v any) ([]byte, error) {
	var doc bytes.Buffer
	enc := yaml.NewEncoder(&doc) // one for many documents would keep them in memory
	enc.SetIndent(2)
	err := errors.Join(enc.Encode(v), enc.Close())
	return doc.Bytes(), err
}
