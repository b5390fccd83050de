package cmd

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Another module cannot name an internal or unexported type, so it has no value to pass for such a parameter.
func TestExportedFunctionsTakeOnlyPublicTypes(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	packages := []string{"localcluster/clustertest"}
	for pkg := range productImports(t) {
		if !strings.Contains(pkg, "internal/") {
			packages = append(packages, pkg)
		}
	}

	for _, pkg := range packages {
		for _, name := range must.Get(filepath.Glob(filepath.Join("..", pkg, "*.go")))(t) {
			if !strings.HasSuffix(name, "_test.go") {
				file := must.Get(parser.ParseFile(token.NewFileSet(), name, nil, 0))(t)
				assert.Empty(t, hiddenParameterTypes(file), "parameters in %s that other modules cannot pass", name)
			}
		}
	}
}

// hiddenParameterTypes lists the internal and unexported types among the parameters of a file's exported functions
// and methods.
func hiddenParameterTypes(file *ast.File) (found []string) {
	isInternal := make(map[string]bool)
	for _, imp := range file.Imports {
		pkg := strings.Trim(imp.Path.Value, `"`)
		name := path.Base(pkg)
		if imp.Name != nil {
			name = imp.Name.Name
		}
		isInternal[name] = strings.Contains(pkg, "/internal/")
	}

	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || !isPublic(f) {
			continue
		}

		var visit func(ast.Node) bool
		visit = func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Field: // its names are not types
				ast.Inspect(n.Type, visit)
				return false
			case *ast.SelectorExpr:
				if isInternal[types.ExprString(n.X)] {
					found = append(found, f.Name.Name+": "+types.ExprString(n))
				}
				return false
			case *ast.Ident:
				if !n.IsExported() && types.Universe.Lookup(n.Name) == nil {
					found = append(found, f.Name.Name+": "+n.Name)
				}
			}
			return true
		}
		ast.Inspect(f.Type.Params, visit)
	}
	return found
}

func isPublic(f *ast.FuncDecl) bool {
	if f.Recv != nil && !token.IsExported(strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")) {
		return false
	}
	return f.Name.IsExported()
}
