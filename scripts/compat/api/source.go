package main

import (
	"bytes"
	"fmt"
	"go/format"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
)

// source builds a Go file and tracks the imports that it needs.
type source struct {
	name    string // package name
	self    *types.Package
	body    bytes.Buffer
	imports map[string]string // package names by import path
}

func newSource(name string) *source { return &source{name: name, imports: map[string]string{}} }

func (s *source) printf(format string, args ...any) { fmt.Fprintf(&s.body, format, args...) }

// pkg returns the qualifier for p, adding an import if necessary. It returns "" for the file's own package.
func (s *source) pkg(p *types.Package) string {
	if p == s.self {
		return ""
	}
	if name, ok := s.imports[p.Path()]; ok {
		return name
	}
	taken := func(name string) bool {
		return slices.Contains(slices.Collect(maps.Values(s.imports)), name) || (s.self != nil && s.self.Scope().Lookup(name) != nil)
	}
	name := p.Name()
	for n := 2; taken(name); n++ {
		name = fmt.Sprint(p.Name(), n)
	}
	s.imports[p.Path()] = name
	return name
}

// typ formats a type for this file, without the compiler's placeholders for unnamed results.
func (s *source) typ(t types.Type) string {
	return unnamed.ReplaceAllString(types.TypeString(t, s.pkg), "_")
}

var unnamed = regexp.MustCompile(`#rv\d+`)

func (s *source) format() ([]byte, error) {
	var b bytes.Buffer
	fmt.Fprintf(&b, "package %s\n\n", s.name)
	if len(s.imports) > 0 {
		b.WriteString("import (\n")
		for _, from := range slices.Sorted(maps.Keys(s.imports)) {
			name := s.imports[from]
			if name == path.Base(from) {
				name = ""
			}
			fmt.Fprintf(&b, "%s %q\n", name, from)
		}
		b.WriteString(")\n\n")
	}
	b.Write(s.body.Bytes())
	text, err := format.Source(b.Bytes())
	if err != nil {
		return nil, fmt.Errorf("%w in\n%s", err, b.String())
	}
	return text, nil
}
