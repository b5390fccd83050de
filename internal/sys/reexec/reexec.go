// Package reexec re-executes the current program as a helper process, such as a server or a watchdog.
//
// A package calls [Register] during initialization for each role that a helper can have. main and TestMain
// must call [Child] first. Otherwise [Command] fails, because the helper would run main a second time.
package reexec

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
)

// roleVariable is the environment variable that holds a helper process's role.
const roleVariable = "ZOOCTL_CHILD"

// ErrChildNotCalled means that the program does not call Child.
var ErrChildNotCalled = errors.New("this program does not call reexec.Child first, so it cannot run itself as a helper")

var (
	roles       = make(map[string]func() int) // written during the initialisation of packages only
	childCalled atomic.Bool
)

// Register sets the main function for helper processes with the given role. run returns the exit code.
// Register must be called during package initialization, and returns true only to allow the form var _ =
// Register(…).
func Register(role string, run func() int) bool {
	roles[role] = run
	return true
}

// Child must be the first call in main and in TestMain. In a helper process, it runs the role and returns the
// exit code and true; the caller must exit with that code. Child unsets the role's environment variable
// first, so that subprocesses do not inherit it.
func Child() (code int, ok bool) {
	childCalled.Store(true)
	run := roles[os.Getenv(roleVariable)]
	_ = os.Unsetenv(roleVariable) // fails only for an invalid name
	if run == nil {
		return 0, false
	}
	return run(), true
}

// Command returns a command that runs this program as a helper with the given role and the environment env.
// title becomes the command line shown by tools such as ps.
func Command(role, title string, env []string) (*exec.Cmd, error) {
	if !childCalled.Load() {
		return nil, ErrChildNotCalled
	}
	exe, err := executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(exe)
	cmd.Args = strings.Fields(title)
	cmd.Env = append(env[:len(env):len(env)], roleVariable+"="+role)
	return cmd, nil
}

// procSelfExe refers to the running executable on Linux, even if its file was deleted or replaced.
const procSelfExe = "/proc/self/exe"

// executable returns a path from which this program can be started again. On Linux it falls back to
// /proc/self/exe if the file was deleted or replaced, for example by an upgrade or when 'go run' exited.
func executable() (string, error) {
	exe, err := os.Executable()
	running, procErr := os.Stat(procSelfExe)
	if procErr != nil || runtime.GOOS != "linux" {
		return exe, err
	}
	if onDisk, err := os.Stat(exe); err == nil && os.SameFile(running, onDisk) {
		return exe, nil // prefer the real path, so that process lists show the program's name
	}
	return procSelfExe, nil
}
