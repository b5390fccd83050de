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
	folder := missingFolder()
	if folder == "" {
		return env
	}
	env = (&exec.Cmd{Env: env}).Environ()
	i := slices.IndexFunc(env, isPath)
	switch {
	case i < 0:
		return append(env, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:"+folder) // a shell's default
	case env[i] == "PATH=":
		env[i] += folder
	default:
		env[i] += string(filepath.ListSeparator) + folder
	}
	return env
}

// isPath reports whether an entry of the environment sets PATH, which Windows spells in any case.
func isPath(entry string) bool {
	name, _, _ := strings.Cut(entry, "=")
	return name == "PATH" || (runtime.GOOS == "windows" && strings.EqualFold(name, "PATH"))
}

// extraPathDir returns a directory that contains this program, or "" if PATH already has a zooctl.
var missingFolder = sync.OnceValue(func() string {
	if _, err := exec.LookPath(programName); err == nil {
		return ""
	}
	program, err := os.Executable()
	if err != nil {
		return ""
	}
	return folderWith(program, userdir.State(os.Getenv))
})

// dirWithZooctl returns a directory in which program is available as "zooctl", or "". It prefers the
// program's own directory, unless that is world-writable. Otherwise it creates a directory with a symlink
// below state.
func folderWith(program, state string) string {
	folder := filepath.Dir(program)
	if runtime.GOOS == "windows" { // Windows has no permission bits, and symlinks need a privilege
		if strings.EqualFold(filepath.Base(program), programName+".exe") {
			return folder
		}
		return ""
	}
	info, err := os.Stat(folder)
	if err == nil && filepath.Base(program) == programName && info.Mode().Perm()&0o002 == 0 && !strings.ContainsRune(folder, filepath.ListSeparator) {
		return folder
	}
	folder = filepath.Join(state, "bin", fmt.Sprintf("%.8x", sha256.Sum256([]byte(program))))
	if state == "" || os.MkdirAll(folder, 0o700) != nil {
		return ""
	}
	link := filepath.Join(folder, programName)
	_ = os.Symlink(program, link) // it may exist
	if target, err := os.Readlink(link); err != nil || target != program {
		return ""
	}
	return folder
}
