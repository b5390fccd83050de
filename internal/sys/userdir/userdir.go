// Package userdir finds zooctl's folders for the current user and the owners of files, and expands "~".
//
// Folders follow the XDG Base Directory Specification, which ignores relative paths in variables.
package userdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// Config returns the folder for settings, or "" if the environment names none.
func Config(getenv func(string) string) string {
	return find(getenv, "XDG_CONFIG_HOME", ".config", "AppData")
}

// State returns the folder for history, undo and local clusters, or "" if the environment names none.
func State(getenv func(string) string) string {
	return find(getenv, "XDG_STATE_HOME", ".local/state", "LocalAppData")
}

func find(getenv func(string) string, xdgVariable, belowHome, windowsVariable string) string {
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

// Owns reports whether a file belongs to the current user. On Windows it is always true: the system
// keeps other users out of a user's folders.
func Owns(info fs.FileInfo) bool {
	uid, known := Owner(info)
	return runtime.GOOS == "windows" || (known && uid == os.Geteuid())
}
