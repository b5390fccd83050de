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

// sourceFile builds a Go file and tracks the imports that it needs.
type sourceFile struct {
	name       string // package name
	ownPackage *types.Package
	body       bytes.Buffer
	imports    map[string]string // package names by import path
}

func newSourceFile(name string) *sourceFile {
	return &sourceFile{name: name, imports: map[string]string{}}
}

func (s *sourceFile) printf(format string, args ...any) { fmt.Fprintf(&s.body, format, args...) }

// qualifier returns the qualifier for p, adding an import if necessary. It returns "" for the file's own package.
func (s *sourceFile) qualifier(p *types.Package) string {
	if p == s.ownPackage {
		return ""
	}
	if name, ok := s.imports[p.Path()]; ok {
		return name
	}

	taken := func(name string) bool {
		return slices.Contains(slices.Collect(maps.Values(s.imports)), name) || (s.ownPackage != nil && s.ownPackage.Scope().Lookup(name) != nil)
	}
	name := p.Name()
	for n := 2; taken(name); n++ {
		name = fmt.Sprint(p.Name(), n)
	}
	s.imports[p.Path()] = name
	return name
}

// formatType formats a type for this file, without the compiler's placeholders for unnamed results.
func (s *sourceFile) formatType(t types.Type) string {
	return unnamedResultRE.ReplaceAllString(types.TypeString(t, s.qualifier), "_")
}

var unnamedResultRE = regexp.MustCompile(`#rv\d+`)

func (s *sourceFile) format() ([]byte, error) {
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
