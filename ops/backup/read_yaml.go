package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/yamltext"
	"github.com/zooctl/zooctl/ops"
)

// yamlRecordDecoder returns a function that decodes the next YAML document.
func yamlRecordDecoder(in *bufio.Reader, limit *limitedReader, maxValue int) func(*record) error {
	lines := &yamlLineChecker{in: in, maxItems: maxValue + 1000}
	dec := yaml.NewDecoder(lines)

	return func(r *record) error {
		var doc yaml.Node
		err := dec.Decode(&doc)
		if limit.err == nil {
			limit.err = lines.err
		}
		if err == nil && len(doc.Content) > 0 {
			err = lines.decode(r, doc.Content[0])
		}
		if err == nil || errors.Is(err, io.EOF) {
			return err
		}

		// If a stray character has spoiled the header, a fieldError would be reported as a missing header.
		bad, isFieldError := errors.AsType[*fieldError](err)
		if isFieldError && lines.pasted.Found() {
			err = bad.error
		}
		return lines.pasted.Explain(err)
	}
}

// decode decodes the document n, which may be the marker of a simple record.
func (y *yamlLineChecker) decode(r *record, n *yaml.Node) error {
	if n.Kind != yaml.ScalarNode || n.Value != simpleMarker || len(y.simple) == 0 {
		return r.fromYAML(n)
	}

	*r = y.simple[0]
	y.simple = slices.Delete(y.simple, 0, 1)
	return nil
}

// yamlFields are the names of the fields of a record.
var yamlFields = []string{
	"format", "root", "chroot", "no_acl", "explicit_acls", "path", "data", "data_b64", "no_data", "acl",
	"sequence", "version", "ephemeral", "denied", "omitted", "ignored", "end", "stable", "mixed", "<<",
}

// fromYAML decodes a record. The YAML library's duplicate key check is quadratic in both time and error
// count, so the mapping is validated first, which bounds its size.
func (r *record) fromYAML(n *yaml.Node) error {
	if n.ShortTag() == "!!null" {
		return nil
	}
	if err := checkMapping(n, true); err != nil {
		for i := 0; i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == "format" { // keep the format, since a newer version would explain unknown fields
				r.Format = n.Content[i+1].Value
			}
		}
		return &fieldError{err}
	}

	err := n.Decode(r)
	if err != nil {
		return &fieldError{cmp.Or(findWrongType(n), err)}
	}
	return nil
}

// yamlTypes names YAML's scalar types as package json names its types.
var yamlTypes = map[string]string{"!!int": "number", "!!float": "number", "!!bool": "bool"}

// findWrongType returns an error for the first field of a validated mapping whose value has the wrong type, or nil.
// It decodes the fields one by one, because the YAML library's error does not name the field.
func findWrongType(n *yaml.Node) error {
	for pair := range slices.Chunk(n.Content, 2) {
		field := yaml.Node{Kind: yaml.MappingNode, Content: pair}
		_, isWrong := errors.AsType[*yaml.TypeError](field.Decode(new(record)))
		if !isWrong {
			continue
		}

		key := pair[0]
		value := resolveAlias(pair[1])
		if key.Value == "<<" {
			return findWrongType(value)
		}

		got := cmp.Or(yamlTypes[value.ShortTag()], "string")
		return fmt.Errorf("line %d: %w", key.Line, wrongTypeError(key.Value, got))
	}
	return nil
}

// checkMapping rejects unknown or duplicate fields and non-scalar values in a record. mayMerge allows one
// level of YAML merge key ("<<").
func checkMapping(n *yaml.Node, mayMerge bool) error {
	if n.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: expected fields such as 'path: /a'", n.Line)
	}

	var seen []string
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], resolveAlias(pair[1])
		var err error
		switch {
		case !slices.Contains(yamlFields, key.Value):
			err = fmt.Errorf("line %d: unknown field %.40s", key.Line, key.Value)
		case slices.Contains(seen, key.Value):
			err = fmt.Errorf("line %d: %w", key.Line, duplicateFieldError(key.Value))
		case key.Value == "<<" && mayMerge:
			err = checkMapping(value, false)
		case (key.Value == "acl" || key.Value == "ignored") && value.Kind == yaml.SequenceNode:
			for i := 0; i < len(value.Content) && err == nil; i++ {
				err = checkScalar(key.Value, resolveAlias(value.Content[i]))
			}
		default:
			err = checkScalar(key.Value, value)
		}
		if err != nil {
			return err
		}

		seen = append(seen, key.Value)
	}
	return nil
}

func resolveAlias(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

// checkScalar rejects unquoted text that YAML would interpret as syntax and drop: !tag, &anchor, null, ~, {…}
// and […].
func checkScalar(field string, n *yaml.Node) error {
	tag := n.ShortTag()
	tagged := n.Style&yaml.TaggedStyle != 0 && !slices.Contains([]string{"!!str", "!!binary", "!!int", "!!bool"}, tag)
	dropped := tag == "!!null" && (n.Anchor != "" || (n.Value != "" && field == "data"))
	if n.Kind != yaml.ScalarNode || tagged || dropped {
		return fmt.Errorf("line %d: %w", n.Line, unquotedValueError(field))
	}
	return nil
}

func duplicateFieldError(field string) error {
	return fmt.Errorf("duplicate field %s: separate records with a '---' line", field)
}

func unquotedValueError(field string) error {
	return fmt.Errorf("the value of %s is not a YAML string: put it in quotes", field)
}

// yamlLineChecker is a reader that validates lines before the YAML library parses them. It bounds the number of
// items per document, because the library allocates about 200 bytes for each. It also catches text that the
// library would silently drop.
type yamlLineChecker struct {
	in       *bufio.Reader
	maxItems int

	pending    []byte
	lineNumber int
	hasPath    bool // the current document has a path field
	items      int  // upper bound on the YAML items in the current document
	aclItems   int  // counted separately, since an ACL may be as large as a value
	pasted     yamltext.PasteChecker
	err        error

	// See [yamlLineChecker.skipSimpleRecord].
	atDocumentStart bool
	unread          [][]byte
	simple          []record
}

// droppedValueRegexp matches an unquoted data field that YAML would read as a comment (such as #ff0000), an
// empty tag or a collection instead of text.
var droppedValueRegexp = lazyregexp.New(`^data:[ \t]+(#\S|!\s|[{\[])`)

func (y *yamlLineChecker) Read(p []byte) (int, error) {
	if len(y.pending) == 0 && y.err == nil {
		if err := y.fill(); err != nil {
			return 0, err
		}
	}
	if y.err != nil {
		return 0, y.err
	}

	n := copy(p, y.pending)
	y.pending = y.pending[n:]
	return n, nil
}

// fill stores the next line, or the marker of a simple record, in y.pending. It returns an error at the end of the input.
func (y *yamlLineChecker) fill() (err error) {
	if y.atDocumentStart {
		y.atDocumentStart = false
		if marker := y.skipSimpleRecord(); marker != nil {
			y.lineNumber += len(marker) - len(simpleMarker)
			y.pending = marker
			y.pasted.Scan(marker)
			return nil
		}
	}

	var line []byte
	if len(y.unread) > 0 {
		line = y.unread[0]
		y.unread = slices.Delete(y.unread, 0, 1)
	}
	if len(line) == 0 {
		line, err = y.in.ReadBytes('\n')
	}
	if len(line) == 0 {
		return err
	}

	y.lineNumber++
	y.pending = line
	y.atDocumentStart = string(line) == "---\n"
	y.pasted.Scan(line)
	if err := y.checkLine(line); err != nil {
		y.err = fmt.Errorf("line %d: %w", y.lineNumber, err)
	}
	return nil
}

func (y *yamlLineChecker) checkLine(line []byte) error {
	switch {
	case bytes.HasPrefix(line, []byte("---")):
		y.hasPath = false
		y.items = 0
		y.aclItems = 0
	case bytes.HasPrefix(line, []byte("path: ")):
		if y.hasPath {
			return duplicateFieldError("path")
		}
		y.hasPath = true
	case droppedValueRegexp().Match(line):
		return unquotedValueError("data")
	}

	items := &y.items
	if bytes.HasPrefix(line, []byte("acl: ")) {
		items = &y.aclItems
	}
	*items++
	// Each of these characters may start a YAML item. Those inside a value are counted too, which maxItems allows for.
	for _, mark := range []byte(",[{-?:") {
		*items += bytes.Count(line, []byte{mark})
	}

	if *items > y.maxItems {
		return fmt.Errorf("%w: the record is too long to be a valid znode", ops.ErrTooLarge)
	}
	return nil
}
