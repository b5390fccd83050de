// Package linked generates licence files and SBOMs from the build information embedded in a Go executable.
package linked

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"runtime/debug"
	"strings"
)

// LicensesFile is the file name under which release packages store the result of [Licenses].
const LicensesFile = "THIRD_PARTY_LICENSES"

var errNoLicense = errors.New("no licence file found, so the module cannot be distributed")

// source is the source tree of a module or of the Go standard library.
type source struct {
	name, version string
	files         fs.FS
}

// Licenses returns the licences and notices of Go and of each module in the program. It must run in the
// module that the program was built from. It fails if any dependency has no licence.
func Licenses(program []byte) ([]byte, error) {
	info, err := buildinfo.Read(bytes.NewReader(program))
	if err != nil {
		return nil, err
	}
	sources, err := sourcesOf(info)
	if err != nil {
		return nil, err
	}

	text := []byte("zooctl contains the following works of others, under these terms.\n")
	for _, s := range sources {
		terms, err := s.licenseTexts()
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", s.name, s.version, err)
		}
		text = fmt.Appendf(text, "\n==== %s %s\n%s", s.name, s.version, terms)
	}
	return text, nil
}

func sourcesOf(info *debug.BuildInfo) ([]source, error) {
	root, err := goCommand("env", "GOROOT")
	if err != nil {
		return nil, err
	}
	sources := []source{{"Go", info.GoVersion, standardLibrary{os.DirFS(root)}}}
	if len(info.Deps) == 0 {
		return sources, nil
	}

	args := []string{"list", "-m", "-f", "{{.Version}} {{.Dir}}"}
	for _, module := range info.Deps {
		args = append(args, module.Path)
	}
	listed, err := goCommand(args...)
	if err != nil {
		return nil, err
	}

	for i, line := range strings.Split(listed, "\n") {
		module := info.Deps[i]
		version, dir, _ := strings.Cut(line, " ")
		if version != module.Version || dir == "" {
			return nil, fmt.Errorf("the program uses %s %s, which this checkout does not have; rebuild it here", module.Path, module.Version)
		}
		sources = append(sources, source{module.Path, version, os.DirFS(dir)})
	}
	return sources, nil
}

func goCommand(args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w", args[0], err)
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}

// standardLibrary is a view of GOROOT that hides everything but the top-level files and the standard
// library's source.
type standardLibrary struct{ fs.FS }

func (l standardLibrary) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == "src/cmd" || name != "." && name != "src" && !strings.HasPrefix(name, "src/") {
		return nil, nil
	}
	return fs.ReadDir(l.FS, name)
}

var (
	licenseName = regexp.MustCompile(`(?i)^((un)?licen[sc]e|copying)([-_]\w+)*(\.(md|txt))?$`)
	noticeName  = regexp.MustCompile(`(?i)^(notice|patents|copyright)(\.(md|txt))?$`)
)

// licenseTexts concatenates the licence and notice files in the source tree. It searches subdirectories too,
// because some modules bundle third-party code.
func (s source) licenseTexts() ([]byte, error) {
	var text []byte
	licensed, seen := false, map[string]bool{}
	err := fs.WalkDir(s.files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && entry.Name() == "testdata" {
			return fs.SkipDir
		}
		isLicense := licenseName.MatchString(entry.Name())
		if entry.IsDir() || !isLicense && !noticeName.MatchString(entry.Name()) {
			return nil
		}

		content, err := fs.ReadFile(s.files, file)
		content = bytes.Trim(content, "\r\n")
		if err != nil || len(content) == 0 {
			return err
		}

		// Some distributions move Go's LICENSE out of GOROOT. The vendored golang.org/x modules have the same
		// licence text.
		licensed = licensed || isLicense && (path.Dir(file) == "." || strings.HasPrefix(file, "src/vendor/golang.org/x/"))
		if !seen[string(content)] {
			seen[string(content)] = true
			text = fmt.Appendf(text, "\n---- %s\n\n%s\n", file, content)
		}
		return nil
	})

	if err == nil && !licensed {
		err = errNoLicense
	}
	return text, err
}
