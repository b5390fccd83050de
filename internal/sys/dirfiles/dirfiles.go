// Package dirfiles finds the files of a directory by their names.
package dirfiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Match returns the sorted paths of the entries of dir whose names match pattern, and none if dir does not exist.
// Use it instead of [filepath.Glob], which takes a directory such as "zk [test]" for a pattern too, and reports
// one that it cannot read as empty.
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
