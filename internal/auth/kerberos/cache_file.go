package kerberos

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

func readCache(file string) (*cache, error) {
	data, err := readFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, missingCacheError(file)
	case err != nil:
		return nil, unreadableCacheError(file, err)
	case len(data) == 0:
		return nil, loginErrorf("the ticket cache %s is empty; run %s", file, kinitCommand(runtime.GOOS, file))
	}

	c, ok := parseCache(data)
	if !ok {
		return nil, damagedCacheError(file)
	}
	c.name = file
	return c, nil
}

// cacheDir is a cache collection of type DIR: a directory with one file per ticket cache.
type cacheDir string

func (dir cacheDir) primary() (string, error) {
	name, _ := readFile(filepath.Join(string(dir), "primary")) // if the file is missing, use the default name
	return filepath.Base(cmp.Or(strings.TrimSpace(string(name)), "tkt")), nil
}

func (dir cacheDir) names() (names []string) {
	entries, _ := os.ReadDir(string(dir)) // reading the primary cache reports the problem
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "tkt") {
			names = append(names, e.Name())
		}
	}
	return names
}

func (dir cacheDir) read(name string) (*cache, error) {
	return readCache(filepath.Join(string(dir), name))
}
