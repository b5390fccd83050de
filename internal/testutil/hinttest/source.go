// Package hinttest lets tests run the commands that zooctl's hints suggest, and checks that every hint has
// such a test.
package hinttest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/zooctl/zooctl/internal/text/hints"
)

// declaredHints returns the hint constants of the packages named pkg, by names such as outcome.removeTree. It parses
// the source code instead of using a registry, so hints cost nothing at startup and none can be forgotten.
func declaredHints(pkg string) (map[string]hints.Hint, error) {
	parse, _ := hintParsers.LoadOrStore(pkg, sync.OnceValues(func() (map[string]hints.Hint, error) {
		root, err := moduleRoot()
		if err != nil {
			return nil, err
		}

		isInPackage := func(path string) bool { return isProductionCode(path) && filepath.Base(filepath.Dir(path)) == pkg }
		return parseHints(untrackedDirs(root), isInPackage)
	}))
	return parse.(func() (map[string]hints.Hint, error))()
}

// hintParsers maps the name of a package to a function that parses its hints once.
var hintParsers sync.Map

// untrackedDirs is like [os.DirFS], but hides the directories that it lists from Go's test cache. A test that follows
// a hint would otherwise run again after an edit of any file in the module.
type untrackedDirs string

func (root untrackedDirs) Open(name string) (fs.File, error) {
	path := filepath.Join(string(root), name)
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

func (root untrackedDirs) ReadFile(name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(string(root), name))
}

// startDir is the working directory at startup, before any test can change it.
var startDir, _ = os.Getwd() // moduleRoot reports a failure

func moduleRoot() (string, error) {
	for dir := startDir; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the test runs outside the module")
}

// parseHints returns the hint constants in the files that satisfy wanted.
func parseHints(files fs.FS, wanted func(path string) bool) (map[string]hints.Hint, error) {
	byName := map[string]hints.Hint{}
	var failed error
	err := forEachGoFile(files, wanted, "hints.Hint", func(f sourceFile) {
		for spec := range ast.Preorder(f.File) {
			name, text, ok := parseHintConstant(spec)
			if !ok {
				continue
			}

			name = f.Name.Name + "." + name
			if _, taken := byName[name]; taken {
				failed = fmt.Errorf("two hints are named %s", name)
			}
			byName[name] = hints.Hint(text)
		}
	})
	return byName, errors.Join(err, failed)
}

// parseHintConstant returns the name and text of a declaration of the form NAME hints.Hint = "TEXT".
func parseHintConstant(n ast.Node) (name, text string, ok bool) {
	spec, ok := n.(*ast.ValueSpec)
	if !ok || len(spec.Values) != 1 || !isSelector(spec.Type, "hints", "Hint") {
		return "", "", false
	}
	text, ok = constantText(spec.Values[0])
	return spec.Names[0].Name, text, ok
}

func isSelector(e ast.Expr, pkg, name string) bool {
	selector, ok := e.(*ast.SelectorExpr)
	return ok && selector.Sel.Name == name && fmt.Sprint(selector.X) == pkg
}

// constantText returns the value of a string literal or a concatenation of literals.
func constantText(e ast.Node) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil && e.Kind == token.STRING
	case *ast.BinaryExpr:
		left, leftOK := constantText(e.X)
		right, rightOK := constantText(e.Y)
		return left + right, leftOK && rightOK
	}
	return "", false
}

type sourceFile struct {
	*ast.File
	path      string // relative to the module root
	positions *token.FileSet
}

func isTest(path string) bool { return strings.HasSuffix(path, "_test.go") }

func isProductionCode(path string) bool {
	dir := filepath.ToSlash(filepath.Dir(path))
	return !isTest(path) && !strings.HasSuffix(dir, "test") && !strings.HasPrefix(path, "scripts/") && dir != "internal/testutil/testkind"
}

// forEachGoFile parses each Go file that satisfies wanted and contains text, and passes it to use.
func forEachGoFile(files fs.FS, wanted func(path string) bool, text string, use func(sourceFile)) error {
	return fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != "." && (entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".")):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || !wanted(path):
			return nil
		}

		source, err := fs.ReadFile(files, path)
		if err != nil || !strings.Contains(string(source), text) {
			return err
		}

		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, path, source, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil {
			use(sourceFile{file, path, positions})
		}
		return err
	})
}
