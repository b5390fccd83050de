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

// WithZooctlOnPath returns an environment in which a job finds zooctl, also under cron or after 'go run'.
// Any zooctl on the PATH comes first. nil stands for the environment of this process.
func WithZooctlOnPath(env []string) []string {
	dir := extraPathDir()
	if dir == "" {
		return env
	}
	env = (&exec.Cmd{Env: env}).Environ()
	i := slices.IndexFunc(env, isPath)
	switch {
	case i < 0:
		return append(env, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:"+dir) // a shell's default
	case env[i] == "PATH=":
		env[i] += dir
	default:
		env[i] += string(filepath.ListSeparator) + dir
	}
	return env
}

// isPath reports whether an entry of the environment sets PATH, which Windows spells in any case.
func isPath(entry string) bool {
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

// dirWithZooctl returns a directory in which program is available as "zooctl", or "". It prefers the
// program's own directory, unless that is world-writable. Otherwise it creates a directory with a symlink
// below state.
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
	_ = os.Symlink(program, link) // it may exist
	if target, err := os.Readlink(link); err != nil || target != program {
		return ""
	}
	return dir
}
