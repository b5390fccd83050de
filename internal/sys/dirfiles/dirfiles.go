// Package dirfiles lists the directory entries that match a glob.
package dirfiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Match returns the sorted paths of the entries in dir whose names match pattern, or nil if dir does not
// exist. Use it instead of [filepath.Glob], which also treats a directory name such as "zk [test]" as a
// pattern, and ignores read errors.
func Match(dir, pattern string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var paths []string
	for _, e := range entries {
		matches, err := filepath.Match(pattern, e.Name())
		if err != nil {
			return nil, err
		}
		if matches {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, nil
}
