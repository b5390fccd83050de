package config

import (
	"fmt"
	"reflect"
	"strings"
	"sync"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// catalog maps names to contexts. It decodes the entries itself, because the YAML library compares every pair
// of keys in a mapping, which is too slow for thousands of contexts.
type catalog map[string]Context

// UnmarshalYAML reads a mapping of names to contexts.
func (c *catalog) UnmarshalYAML(n *yaml.Node) error {
	*c = make(catalog)
	return c.add(n, maxMergeDepth)
}

// maxMergeDepth limits the nesting of YAML merge keys ("<<"), since a mapping can merge itself.
const maxMergeDepth = 10

// add adds the contexts in a YAML mapping. depthLeft is the remaining nesting depth allowed for merge keys.
func (c *catalog) add(n *yaml.Node, depthLeft int) error {
	lines := make(map[string]int)
	n = resolveAlias(n)
	if n.Kind != yaml.MappingNode {
		if n.Tag == "!!null" {
			return nil
		}
		return fmt.Errorf("line %d: contexts must be a mapping from names to settings", n.Line)
	}

	var merged []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if key.Tag == "!!merge" {
			merged = append(merged, mergeSources(value)...)
			continue
		}

		name := resolveAlias(key).Value
		if line := lines[name]; line > 0 {
			return fmt.Errorf("line %d: context %q is already defined on line %d", key.Line, name, line)
		}
		lines[name] = key.Line

		var one Context
		if err := one.decode(value); err != nil {
			return err
		}
		(*c)[name] = one
	}

	if len(merged) > 0 && depthLeft == 0 {
		return fmt.Errorf("line %d: YAML merge keys (<<) are nested too deeply", n.Line)
	}

	// The mapping's own keys take precedence, followed by those of earlier merges.
	for _, m := range merged {
		more := make(catalog)
		if err := more.add(m, depthLeft-1); err != nil {
			return err
		}
		for name, one := range more {
			if _, ok := (*c)[name]; !ok {
				(*c)[name] = one
			}
		}
	}
	return nil
}

// decode decodes a context and rejects unknown fields.
func (c *Context) decode(n *yaml.Node) error {
	if err := n.Decode(c); err != nil { // Decode also rejects a mapping that contains itself
		return err
	}
	return checkFields(n)
}

var contextFields = sync.OnceValue(func() map[string]bool {
	fields := make(map[string]bool)
	for _, f := range reflect.VisibleFields(reflect.TypeFor[Context]()) {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		fields[name] = true
	}
	return fields
})

func checkFields(n *yaml.Node) error {
	n = resolveAlias(n)
	if n.Kind != yaml.MappingNode {
		return nil
	}

	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Tag == "!!merge" {
			for _, m := range mergeSources(n.Content[i+1]) {
				if err := checkFields(m); err != nil {
					return err
				}
			}
			continue
		}

		if !contextFields()[key.Value] {
			return errtext.New(failure.ErrContextField, "line %d: field %s not found in a context", key.Line, key.Value)
		}
	}
	return nil
}

// mergeSources returns the mappings that the value of a merge key ("<<") refers to.
func mergeSources(n *yaml.Node) []*yaml.Node {
	n = resolveAlias(n)
	if n.Kind == yaml.SequenceNode {
		return n.Content
	}
	return []*yaml.Node{n}
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
