// Command cutoff speeds up the build of a mutant, as a program for 'go test -toolexec'.
//
// Usage:
//
//	cutoff ARCHIVES CHANGED TOOL ARG…
//
// The go command recompiles every package that depends on a changed file. Most mutants change only the body of a
// function, which leaves the export data of their package as it was. The compiler would then produce the same code for
// the dependents, so cutoff copies their archives from the original build instead (early cutoff). The linker verifies
// this, because it rejects a package that was compiled against other export data. A copy lacks the build ID that the go
// command has requested, so it never enters the build cache.
//
// ARCHIVES is a file with a line IMPORTPATH=ARCHIVE for each package of the original build. CHANGED is the file that
// the overlay substitutes.
package main

import (
	"bytes"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("cutoff: ")
	if len(os.Args) < 4 {
		log.Fatal("usage: cutoff ARCHIVES CHANGED TOOL ARG…")
	}
	changed, tool, args := os.Args[2], os.Args[3], os.Args[4:]

	// Only the compiler has the flag -pack. A package with assembly files (-asmhdr) cannot be reused, because the go
	// command appends their objects to its archive.
	compilesUnchangedGo := slices.Contains(args, "-pack") && !slices.Contains(args, changed) && !slices.Contains(args, "-asmhdr")
	if compilesUnchangedGo {
		originals := readArchives(os.Args[1], "")
		original := originals[importPath(os.Getenv("TOOLEXEC_IMPORTPATH"))]
		imports := readArchives(flagValue(args, "-importcfg"), "packagefile ")

		if original != "" && haveSameExports(imports, originals) {
			if err := os.WriteFile(flagValue(args, "-o"), read(original), 0o600); err != nil {
				log.Fatal(err)
			}
			return
		}
	}

	cmd := exec.Command(tool, args...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		log.Fatal(err)
	}
}

// readArchives returns the archive of each import path, from the lines of a file that begin with prefix. 'go list'
// prints the test variant of a package after the ordinary one, so the variant wins.
func readArchives(file, prefix string) map[string]string {
	archives := map[string]string{}
	for line := range strings.Lines(string(read(file))) {
		if entry, ok := strings.CutPrefix(strings.TrimSpace(line), prefix); ok {
			name, archive, _ := strings.Cut(entry, "=")
			archives[importPath(name)] = archive
		}
	}
	return archives
}

// importPath removes the suffix that marks the test variant of a package, as in "fmt [fmt.test]".
func importPath(name string) string {
	path, _, _ := strings.Cut(name, " ")
	return path
}

func haveSameExports(imports, originals map[string]string) bool {
	for path, archive := range imports {
		original := originals[path]
		if original == archive {
			continue
		}
		if original == "" || !bytes.Equal(exportData(original), exportData(archive)) {
			return false
		}
	}
	return true
}

// exportData returns the part of an archive that the compiler reads when it imports the package.
func exportData(archive string) []byte {
	_, rest, _ := bytes.Cut(read(archive), []byte("\n$$B\n"))
	data, _, found := bytes.Cut(rest, []byte("\n$$\n"))
	if !found {
		log.Fatalf("cannot find the export data in %s", archive)
	}
	return data
}

func flagValue(args []string, name string) string { return args[slices.Index(args, name)+1] }

func read(file string) []byte {
	data, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	return data
}
