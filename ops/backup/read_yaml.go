package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/ops"
)

// yamlRecords returns a function that decodes the next document of YAML.
func yamlRecords(in *bufio.Reader, limit *limitedReader, maxValue int) func(*record) error {
	lines := &yamlLines{in: in, maxItems: maxValue + 1000}
	dec := yaml.NewDecoder(lines)
	return func(r *record) error {
		var doc yaml.Node
		err := dec.Decode(&doc)
		if limit.err == nil {
			limit.err = lines.refusal
		}
		if err != nil || len(doc.Content) == 0 {
			return err
		}
		return r.fromYAML(doc.Content[0])
	}
}

// yamlFields are the names of the fields of a record.
var yamlFields = []string{
	"format", "root", "no_acl", "path", "data", "data_b64", "no_data", "acl", "sequence", "version",
	"ephemeral", "denied", "omitted", "ignored", "end", "stable", "<<",
}

// fromYAML decodes a record. The library compares all pairs of keys and reports each equal pair, so it
// gets only mappings that are checked and therefore short.
func (r *record) fromYAML(n *yaml.Node) error {
	if n.ShortTag() == "!!null" {
		return nil
	}
	if err := checkMapping(n, true); err != nil {
		for i := 0; i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == "format" { // a newer format explains unknown fields
				r.Format = n.Content[i+1].Value
			}
		}
		return &fieldError{err}
	}
	return n.Decode(r)
}

func checkMapping(n *yaml.Node, mayMerge bool) error {
	if n.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: want fields such as 'path: /a'", n.Line)
	}
	var seen []string
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], resolved(pair[1])
		var err error
		switch {
		case !slices.Contains(yamlFields, key.Value):
			err = fmt.Errorf("line %d: field %.40s not found", key.Line, key.Value)
		case slices.Contains(seen, key.Value):
			err = fmt.Errorf("line %d: %w", key.Line, errRepeated(key.Value))
		case key.Value == "<<" && mayMerge:
			err = checkMapping(value, false)
		case (key.Value == "acl" || key.Value == "ignored") && value.Kind == yaml.SequenceNode:
			for i := 0; i < len(value.Content) && err == nil; i++ {
				err = checkScalar(key.Value, resolved(value.Content[i]))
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

func resolved(n *yaml.Node) *yaml.Node { return cmp.Or(n.Alias, n) }

// checkScalar refuses text that YAML takes for syntax and drops: !tag, &anchor, null, ~, {…} and […].
func checkScalar(field string, n *yaml.Node) error {
	tag := n.ShortTag()
	tagged := n.Style&yaml.TaggedStyle != 0 && !slices.Contains([]string{"!!str", "!!binary", "!!int", "!!bool"}, tag)
	dropped := tag == "!!null" && (n.Anchor != "" || (n.Value != "" && field == "data"))
	if n.Kind != yaml.ScalarNode || tagged || dropped {
		return fmt.Errorf("line %d: %w", n.Line, errUnquoted(field))
	}
	return nil
}

func errRepeated(field string) error {
	return fmt.Errorf("the record has a second %s: put a line '---' between records", field)
}

func errUnquoted(field string) error {
	return fmt.Errorf("YAML does not read the value of %s as text: put it in quotes", field)
}

// yamlLines checks lines before the library sees them. The library needs some 200 bytes for each item of
// a document, and keeps no trace of some text that it drops.
type yamlLines struct {
	in       *bufio.Reader
	maxItems int

	pending  []byte
	number   int
	hasPath  bool // of the current document
	items    int  // an upper bound for those of the current document
	aclItems int  // the same for its ACL, which may be as long as its value
	refusal  error
}

// droppedValue matches a value that YAML reads as a comment, such as #ff0000, as an empty tag, or as a
// structure.
var droppedValue = lazyregexp.New(`^data:[ \t]+(#\S|!\s|[{\[])`)

func (y *yamlLines) Read(p []byte) (int, error) {
	if len(y.pending) == 0 && y.refusal == nil {
		line, err := y.in.ReadBytes('\n')
		if len(line) == 0 {
			return 0, err
		}
		y.number++
		y.pending = line
		if err := y.checkLine(line); err != nil {
			y.refusal = fmt.Errorf("line %d: %w", y.number, err)
		}
	}
	if y.refusal != nil {
		return 0, y.refusal
	}
	n := copy(p, y.pending)
	y.pending = y.pending[n:]
	return n, nil
}

func (y *yamlLines) checkLine(line []byte) error {
	switch {
	case bytes.HasPrefix(line, []byte("---")):
		y.hasPath, y.items, y.aclItems = false, 0, 0
	case bytes.HasPrefix(line, []byte("path: ")):
		if y.hasPath {
			return errRepeated("path")
		}
		y.hasPath = true
	case droppedValue().Match(line):
		return errUnquoted("data")
	}
	items := &y.items
	if bytes.HasPrefix(line, []byte("acl: ")) {
		items = &y.aclItems
	}
	*items++
	for _, mark := range []byte(",[{-?:") { // in a valid record, nearly all of them are bytes of the value
		*items += bytes.Count(line, []byte{mark})
	}
	if *items > y.maxItems {
		return fmt.Errorf("%w: the record is longer than any znode", ops.ErrTooLarge)
	}
	return nil
}
