package argument

import (
	"path"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
)

// CheckGitBash detects an argument that Git Bash or MSYS2 mistook for a file path and converted: /app arrives
// as C:/Program Files/Git/app, /a/b as A:/b, and prod:/app as prod;C:\Program Files\Git\app.
//
// The conversion is correct for file arguments. A plain value that is the path of an existing file may be
// intentional, so it only gets a warning.
func (r Reader) CheckGitBash(word string, kind spec.Kind) (warning string, err error) {
	if r.Getenv("MSYSTEM") == "" || r.Getenv("MSYS_NO_PATHCONV") != "" || r.Getenv("MSYS2_ARG_CONV_EXCL") == "*" {
		return "", nil
	}

	file, inList := r.pathUnderGitBashRoot(word)
	onDrive := len(word) >= 3 && word[1:3] == ":/" && 'A' <= word[0] && word[0] <= 'Z' && !r.isContext(word[:1])

	var refused bool
	switch kind {
	case spec.Znode, spec.Pattern:
		refused = file != "" || onDrive
	case spec.Location:
		refused = inList || file == word && file != "" || onDrive && !exists(word[:3])
	case spec.Source:
		refused = inList || onDrive && !exists(word[:3])
	case spec.Word:
		refused = file != "" && !exists(file)
		if file != "" && !refused {
			warning = word + ": Git Bash may have rewritten an argument that began with /; to keep it as typed, " + disableConversionHint
		}
	case spec.File:
	}

	if refused {
		err = &failure.UsageError{
			Reason: word + ": Git Bash has rewritten an argument that began with /",
			Hint:   disableConversionHint,
		}
	}
	return warning, err
}

const disableConversionHint = "set MSYS_NO_PATHCONV=1 (in MSYS2, MSYS2_ARG_CONV_EXCL='*')"

// pathUnderGitBashRoot returns the path under Git Bash's installation directory that word contains, or "". Git
// Bash writes such a path with slashes at the start of a word or after "=", and with backslashes in anything
// that it treats as a path list.
func (r Reader) pathUnderGitBashRoot(word string) (file string, inList bool) {
	root := r.gitBashRoot() + "/"
	if root == "/" {
		return "", false
	}

	_, value, _ := strings.Cut(word, "=")
	for _, name := range []string{word, value} {
		if strings.HasPrefix(strings.ToLower(name), root) && !r.isInHome(name) {
			return name, false
		}
	}

	for _, name := range strings.Split(word, ";")[1:] {
		if strings.HasPrefix(normalizePath(name), root) {
			return name, true
		}
	}
	return "", false
}

// isInHome reports whether name is in the user's home directory, which MSYS2 places under its installation
// directory.
func (r Reader) isInHome(name string) bool {
	home := normalizePath(r.Getenv("HOME"))
	return home != "" && strings.HasPrefix(normalizePath(name)+"/", home+"/")
}

// gitBashRoot returns the Windows directory that Git Bash maps to /, or "".
func (r Reader) gitBashRoot() string {
	for _, dir := range []string{
		strings.TrimSuffix(strings.TrimSuffix(normalizePath(r.Getenv("EXEPATH")), "/bin"), "/usr"),
		path.Dir(normalizePath(r.Getenv("MSYSTEM_PREFIX"))),
	} {
		if len(dir) > len("c:/") && dir[1] == ':' {
			return dir
		}
	}
	return ""
}

func normalizePath(name string) string { return strings.ToLower(strings.ReplaceAll(name, `\`, "/")) }
