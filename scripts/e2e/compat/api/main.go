// Command api prints the exported API of this module, excluding internal packages and those under scripts.
// Run it in the module root with one of these arguments:
//
//	names         one line per exported name
//	declarations  a txtar archive of the packages without function bodies, for apidiff
//	uses          a Go file that uses every exported name
//	compare DIR   the fields and methods that were removed or changed since the version of the module in DIR
package main

import (
	"bytes"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	var describe func([]loadedPackage) ([]byte, error)
	switch args := os.Args[1:]; {
	case len(args) == 1:
		describe = map[string]func([]loadedPackage) ([]byte, error){"names": listNames, "declarations": declarations, "uses": generateUses}[args[0]]
	case len(args) == 2 && args[0] == "compare":
		describe = func(current []loadedPackage) ([]byte, error) {
			released, err := load(args[1])
			return compare(released, current), err
		}
	}
	if describe == nil {
		fmt.Fprintln(os.Stderr, "usage: api names|declarations|uses|compare DIR")
		os.Exit(64)
	}

	var text []byte
	packages, err := load(".")
	if err == nil {
		text, err = describe(packages)
	}
	if err == nil {
		_, err = os.Stdout.Write(text)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		os.Exit(1)
	}
}

// declarations returns the declarations of packages as a txtar archive. It includes the internal packages
// whose types they refer to.
func declarations(packages []loadedPackage) ([]byte, error) {
	var archive bytes.Buffer
	for i := 0; i < len(packages); i++ {
		pkg := packages[i]
		text, imports, err := packageDeclarations(pkg.Package)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&archive, "-- %s/api.go --\n%s", pkg.dir, text)

		module := strings.TrimSuffix(pkg.Path(), pkg.dir)
		for _, path := range imports {
			dir, own := strings.CutPrefix(path, module)
			if !own || slices.ContainsFunc(packages, func(p loadedPackage) bool { return p.dir == dir }) {
				continue
			}
			internal, err := pkg.importer.Import(path)
			if err != nil {
				return nil, err
			}
			packages = append(packages, loadedPackage{internal, dir, pkg.importer})
		}
	}
	return archive.Bytes(), nil
}

// generateUses returns a Go file that refers to every exported name of the packages.
func generateUses(packages []loadedPackage) ([]byte, error) {
	s := newSourceFile("uses")
	for _, pkg := range packages {
		s.emitUses(pkg.Package)
	}
	return s.format()
}

type loadedPackage struct {
	*types.Package
	dir      string // relative to the module root
	importer types.Importer
}

// load loads the public packages of the module in root from the compiler's export data.
func load(root string) ([]loadedPackage, error) {
	list := exec.Command("go", "list", "-deps", "-export", "-f", "{{.ImportPath}}\t{{.Export}}\t{{.Name}}\t{{if .Module}}{{if .Module.Main}}{{.Module.Path}}{{end}}{{end}}", "./...")
	list.Dir, list.Stderr = root, os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}

	files, dirs, paths := map[string]string{}, map[string]string{}, []string{}
	for line := range strings.Lines(string(out)) {
		cells := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		path, module := cells[0], cells[3]
		files[path] = cells[1]

		// This also skips other modules, and the root package, which is only documentation.
		dir, belowRoot := strings.CutPrefix(path, module+"/")
		if belowRoot && cells[2] != "main" && !strings.HasPrefix(dir, "scripts/") && !strings.Contains(path+"/", "/internal/") {
			paths = append(paths, path)
			dirs[path] = filepath.ToSlash(dir)
		}
	}

	gc := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	var all []loadedPackage
	for _, path := range paths {
		pkg, err := gc.Import(path)
		if err != nil {
			return nil, err
		}
		all = append(all, loadedPackage{pkg, dirs[path], gc})
	}
	return all, nil
}
