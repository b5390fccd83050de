package subprocess

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/sys/userdir"
)

const programName = "zooctl"

// WithZooctlOnPath returns env with PATH extended, if necessary, so that a job can run zooctl even under cron
// or 'go run'. A zooctl that is already on the PATH takes precedence. A nil env means the environment of this
// process.
func WithZooctlOnPath(env []string) []string {
	dir := extraPathDir()
	if dir == "" {
		return env
	}

	env = (&exec.Cmd{Env: env}).Environ()
	i := slices.IndexFunc(env, isPathVariable)
	switch {
	case i < 0:
		// Start from the PATH that shells use if the variable is unset.
		return append(env, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:"+dir)
	case env[i] == "PATH=":
		env[i] += dir
	default:
		env[i] += string(filepath.ListSeparator) + dir
	}
	return env
}

// isPathVariable reports whether a NAME=VALUE entry sets PATH. On Windows the name is case-insensitive.
func isPathVariable(entry string) bool {
	name, _, _ := strings.Cut(entry, "=")
	return name == "PATH" || (runtime.GOOS == "windows" && strings.EqualFold(name, "PATH"))
}

// extraPathDir returns a directory that contains this program, or "" if PATH already has a zooctl.
var extraPathDir = sync.OnceValue(func() string {
	if _, err := exec.LookPath(programName); err == nil {
		return ""
	}
	program, err := os.Executable()
	if err != nil {
		return ""
	}
	return dirWithZooctl(program, userdir.State(os.Getenv))
})

// dirWithZooctl returns a directory in which program is available as "zooctl", or "" on failure. It prefers
// the program's own directory, unless that is world-writable. Otherwise it creates a symlink in a
// subdirectory of the user's state directory.
func dirWithZooctl(program, state string) string {
	dir := filepath.Dir(program)
	if runtime.GOOS == "windows" { // Windows has no permission bits, and symlinks need a privilege
		if strings.EqualFold(filepath.Base(program), programName+".exe") {
			return dir
		}
		return ""
	}

	info, err := os.Stat(dir)
	if err == nil && filepath.Base(program) == programName && info.Mode().Perm()&0o002 == 0 && !strings.ContainsRune(dir, filepath.ListSeparator) {
		return dir
	}

	dir = filepath.Join(state, "bin", fmt.Sprintf("%.8x", sha256.Sum256([]byte(program))))
	if state == "" || os.MkdirAll(dir, 0o700) != nil {
		return ""
	}

	link := filepath.Join(dir, programName)
	_ = os.Symlink(program, link) // the link may already exist; it is verified below
	if target, err := os.Readlink(link); err != nil || target != program {
		return ""
	}
	return dir
}
