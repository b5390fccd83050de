package cmd

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// deprecationProblems reports deprecated functions that are declared outside deprecated.go or are called by their own
// package. The linter finds calls from other packages.
func deprecationProblems(t *testing.T, source fs.FS) (problems []string) {
	t.Helper()
	var deprecated []string       // the deprecated functions, as DIRECTORY.NAME
	called := map[string]string{} // maps DIRECTORY.NAME to a file that calls the function
	err := fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (entry.Name() == "testdata" || entry.Name()[0] == '.'):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}

		text, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		inDeprecatedFile := entry.Name() == "deprecated.go"
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if !strings.Contains(n.Doc.Text(), "\nDeprecated:") {
					break
				}
				if !inDeprecatedFile {
					problems = append(problems, n.Name.Name+" is deprecated, but is in "+name)
				}
				if n.Recv == nil {
					deprecated = append(deprecated, path.Dir(name)+"."+n.Name.Name)
				}
			case *ast.CallExpr:
				if f, ok := n.Fun.(*ast.Ident); ok && !inDeprecatedFile {
					called[path.Dir(name)+"."+f.Name] = name
				}
			}
			return true
		})
		return nil
	})
	require.NoError(t, err)

	for _, key := range deprecated {
		if called[key] != "" {
			problems = append(problems, key+" is deprecated, but "+called[key]+" calls it")
		}
	}
	return problems
}

// A deprecated function must be declared in deprecated.go and must not be called by its own package.
func TestDeprecatedFunctionsAreInSeparateFileAndUnused(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	assert.Empty(t, deprecationProblems(t, os.DirFS("..")), "problems in the repository")
	const old = "package p\n// Old is old.\n//\n// Deprecated: use New.\nfunc Old() {}\n"
	got := deprecationProblems(t, fstest.MapFS{"p/p.go": {Data: []byte(old + "func New() { Old() }\n")}})
	assert.Equal(t, []string{"Old is deprecated, but is in p/p.go", "p.Old is deprecated, but p/p.go calls it"}, got, "problems in the sample package")
}
