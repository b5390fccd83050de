// Package userdir locates zooctl's per-user directories, checks file ownership, and expands "~".
//
// It follows the XDG Base Directory Specification, so relative paths in environment variables are ignored.
package userdir

import (
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
)

// Config returns the configuration directory, or "" if the environment does not define one.
func Config(getenv func(string) string) string {
	return resolveDir(getenv, "XDG_CONFIG_HOME", ".config", "AppData")
}

// AccountConfig returns the configuration directory below the home directory that the password database lists
// for the current user, or "" if there is none.
func AccountConfig() string {
	account, err := user.LookupId(strconv.Itoa(os.Geteuid()))
	if err != nil {
		return ""
	}
	env := map[string]string{"HOME": account.HomeDir}
	return Config(func(name string) string { return env[name] })
}

// State returns the directory for history, undo data and local clusters, or "" if the environment does not
// define one.
func State(getenv func(string) string) string {
	return resolveDir(getenv, "XDG_STATE_HOME", ".local/state", "LocalAppData")
}

func resolveDir(getenv func(string) string, xdgVariable, belowHome, windowsVariable string) string {
	dir := getenv(xdgVariable)
	switch {
	case filepath.IsAbs(dir):
	case runtime.GOOS == "windows":
		dir = getenv(windowsVariable)
	default:
		dir = filepath.Join(getenv("HOME"), belowHome)
	}

	if !filepath.IsAbs(dir) {
		return ""
	}
	return filepath.Join(dir, "zooctl")
}

// OwnedByCurrentUser reports whether a file belongs to the current user. It is always true on Windows, which keeps other
// users out of a user's directories.
func OwnedByCurrentUser(info fs.FileInfo) bool {
	uid, known := Owner(info)
	return runtime.GOOS == "windows" || (known && uid == os.Geteuid())
}
