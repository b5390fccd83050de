package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/gofrs/flock"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/yamltext"
)

// ErrContextExists is returned when a context with the given name already exists.
var ErrContextExists = errors.New("a context with this name already exists")

// CheckContextName returns an error if name is empty, looks like a flag, or contains spaces, unprintable
// characters, commas or quotes. It also rejects ':' and '/', which separate the parts of CONTEXT:/PATH.
func CheckContextName(name string) error {
	bad := func(r rune) bool {
		return unicode.IsSpace(r) || !unicode.IsPrint(r) || strings.ContainsRune(`:/,"'`, r)
	}
	if name == "" || strings.HasPrefix(name, "-") || strings.ContainsFunc(name, bad) {
		return fmt.Errorf("invalid context name %q: use letters, digits, '-', '_' and '.'", name)
	}
	return nil
}

// Contexts returns the names of all contexts in alphabetical order, and the contexts by name.
func (d Dirs) Contexts() ([]string, map[string]Context, error) {
	all, err := d.readContexts()
	return slices.Sorted(maps.Keys(all)), all, err
}

// PutContext stores a context in config.yaml, preserving the file's comments. If the name is taken and
// replace is false, it returns [ErrContextExists].
func (d Dirs) PutContext(name string, c Context, replace bool) error {
	if err := CheckContextName(name); err != nil {
		return err
	}

	return d.edit(func(all map[string]Context, contexts *yaml.Node) error {
		if _, found := all[name]; found && !replace {
			return ErrContextExists
		}

		var value yaml.Node
		if err := value.Encode(c); err != nil {
			return err
		}
		yamltext.Quote(&value)

		all[name] = c
		if at := keyIndex(contexts, name); at >= 0 {
			contexts.Content[at+1] = &value
			return nil
		}
		contexts.Content = append(contexts.Content, yamltext.String(name, 0), &value)
		return nil
	})
}

// RemoveContext removes a context from config.yaml. It returns [ErrNoContext] if the context does not exist.
func (d Dirs) RemoveContext(name string) error {
	return d.edit(func(all map[string]Context, contexts *yaml.Node) error {
		if _, found := all[name]; !found {
			return ErrNoContext
		}
		at := keyIndex(contexts, name)
		if at < 0 {
			return errors.New("the context is defined through a YAML merge key (<<): remove it by hand")
		}
		delete(all, name)
		contexts.Content = slices.Delete(contexts.Content, at, at+2)
		return nil
	})
}

// edit updates config.yaml under a file lock. change must apply the same edit to both the parsed contexts and
// their YAML mapping. The mapping is written back only if it parses to the edited contexts.
func (d Dirs) edit(change func(all map[string]Context, contexts *yaml.Node) error) error {
	if d.Config == "" {
		return errNoHome
	}

	lockFile := filepath.Join(d.Config, "."+contextFile+".lock")
	defer userdir.ReturnToSudoUser(lockFile)()
	defer userdir.ReturnToSudoUser(d.ContextFile())() // a new directory still belongs to root when the file is written
	if err := os.MkdirAll(d.Config, 0o700); err != nil {
		return err
	}

	lock := flock.New(lockFile, flock.SetPermissions(0o600))
	if err := lock.Lock(); err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // an unlock error does not affect the edit

	all, err := d.readContexts()
	if err != nil {
		return err
	}
	if all == nil {
		all = make(map[string]Context)
	}

	text, err := readOptionalFile(d.Config, contextFile)
	if err != nil {
		return err
	}
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return &FileError{filepath.Join(d.Config, contextFile), explainYAMLError(text, err)}
	}

	if err := change(all, ensureContextsNode(&doc)); err != nil {
		return err
	}
	clearMergeTags(&doc)
	if text, err = yamltext.Marshal(&doc); err != nil {
		return err
	}

	if got, err := parseContexts(text); err != nil || len(got) != len(all) || (len(all) > 0 && !reflect.DeepEqual(map[string]Context(got), all)) {
		return &FileError{filepath.Join(d.Config, contextFile), errors.New("cannot update the file automatically: edit it by hand")}
	}
	return writeFileAtomically(d.Config, contextFile, text)
}

// clearMergeTags removes the !!merge tag that the YAML library would otherwise print before "<<".
func clearMergeTags(n *yaml.Node) {
	if n.Tag == "!!merge" {
		n.Tag = ""
	}
	for _, c := range n.Content {
		clearMergeTags(c)
	}
}

// ensureContextsNode returns the document's "contexts" mapping, creating it if necessary.
func ensureContextsNode(doc *yaml.Node) *yaml.Node {
	if len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		comments := doc.HeadComment
		*doc = yaml.Node{Kind: yaml.DocumentNode, HeadComment: comments, Content: []*yaml.Node{{Kind: yaml.MappingNode}}}
	}

	root := doc.Content[0]
	at := keyIndex(root, "contexts")
	if at < 0 {
		root.Content = append(root.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: "contexts"}, &yaml.Node{Kind: yaml.MappingNode})
		at = len(root.Content) - 2
	}

	if value := resolveAlias(root.Content[at+1]); value.Kind == yaml.MappingNode {
		if len(value.Content) == 0 {
			value.Style = 0 // the flow style of "{}" would put all new entries on one line
		}
		return value
	}
	root.Content[at+1] = &yaml.Node{Kind: yaml.MappingNode}
	return root.Content[at+1]
}

// keyIndex returns the index of the named key in mapping.Content, or -1. The key's value is at the next
// index.
func keyIndex(mapping *yaml.Node, name string) int {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if k := mapping.Content[i]; k.Tag != "!!merge" && resolveAlias(k).Value == name {
			return i
		}
	}
	return -1
}
