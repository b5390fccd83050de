// Package yamltext writes all of zooctl's YAML, and explains errors in pasted YAML.
//
// The yaml library quotes strings by the rules of YAML 1.2, but PyYAML and SnakeYAML read YAML 1.1, which
// needs more strings quoted, such as "yes" and "off".
package yamltext

import (
	"bytes"
	"errors"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// nonStringScalar matches the unquoted scalars that YAML 1.1 reads as a boolean, a special key, a number or a
// timestamp.
var nonStringScalar = lazyregexp.New(`^([yYnN]|[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF|=|<<` +
	`|[-+]?(0b[01_]+|0x[[:xdigit:]_]+|0[0-7_]*|[1-9][\d_]*(:[0-5]?\d)*)` +
	`|[-+]?(\d[\d_]*(:[0-5]?\d)+\.[\d_]*|(\d[\d_]*\.[\d_]*|\.[\d_]+)([eE][-+]\d+)?)` +
	`|\d{4}-\d\d-\d\d|\d{4}-\d\d?-\d\d?([Tt]|[ \t]+)\d\d?:\d\d:\d\d(\.\d*)?([ \t]*(Z|[-+]\d\d?(:\d\d)?))?)$`)

// String returns a node for s in the given style. With style 0, s is quoted only if a parser could read it as
// another type.
func String(s string, style yaml.Style) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s, Style: style}
	Quote(n)
	return n
}

// Quote double-quotes the plain strings in and below n that a YAML 1.1 parser would read as another type.
func Quote(n *yaml.Node) {
	if n.Kind == yaml.ScalarNode && n.Tag == "!!str" && n.Style == 0 && nonStringScalar().MatchString(n.Value) {
		n.Style = yaml.DoubleQuotedStyle
	}
	for _, part := range n.Content {
		Quote(part)
	}
}

// Marshal encodes v as a YAML document. Its strings must come from [String] or pass through [Quote], unless
// they are unambiguous, as znode paths are.
func Marshal(v any) ([]byte, error) {
	var doc bytes.Buffer
	enc := yaml.NewEncoder(&doc) // a reused encoder would keep earlier documents in memory
	enc.SetIndent(2)
	err := errors.Join(enc.Encode(v), enc.Close())
	return doc.Bytes(), err
}
