package cmd

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// deprecatedInUse names the deprecated functions that stand outside a deprecated.go, or that the source of their own
// package calls. The linter finds the calls from other packages.
func deprecatedInUse(t *testing.T, source fs.FS) (problems []string) {
	t.Helper()
	var deprecated []string       // as FOLDER.NAME
	called := map[string]string{} // the file of a call, by the same key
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
		isAside := entry.Name() == "deprecated.go"
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if !strings.Contains(n.Doc.Text(), "\nDeprecated:") {
					break
				}
				if !isAside {
					problems = append(problems, n.Name.Name+" is deprecated, but is in "+name)
				}
				if n.Recv == nil {
					deprecated = append(deprecated, path.Dir(name)+"."+n.Name.Name)
				}
			case *ast.CallExpr:
				if f, ok := n.Fun.(*ast.Ident); ok && !isAside {
					called[path.Dir(name)+"."+f.Name] = name
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range deprecated {
		if called[key] != "" {
			problems = append(problems, key+" is deprecated, but "+called[key]+" calls it")
		}
	}
	return problems
}

func TestDeprecatedFunctionsAreAsideAndUnused(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, problem := range deprecatedInUse(t, os.DirFS("..")) {
		t.Error(problem)
	}
	const old = "package p\n// Old is old.\n//\n// Deprecated: use New.\nfunc Old() {}\n"
	got := deprecatedInUse(t, fstest.MapFS{"p/p.go": {Data: []byte(old + "func New() { Old() }\n")}})
	if want := []string{"Old is deprecated, but is in p/p.go", "p.Old is deprecated, but p/p.go calls it"}; !slices.Equal(got, want) {
		t.Errorf("a wrong package gives %q, want %q", got, want)
	}
}
