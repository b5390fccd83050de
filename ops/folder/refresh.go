package folder

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Refresh is [Write] for a folder that may have been written from the same znode before. It replaces the files of
// znodes and the lists, and keeps other files whose names begin with a dot, such as .git. If znodes yields an
// error, the folder stays as it is.
func Refresh(dir, znode string, znodes iter.Seq2[Znode, error]) (int, error) {
	if owner, err := os.ReadFile(filepath.Join(dir, Owner)); err != nil {
		return Write(dir, znode, znodes)
	} else if from := ownerPath(owner); from != znode {
		return 0, fmt.Errorf("%s is a copy of %s: %w", dir, from, ErrExists)
	}
	return writeInPlace(dir, znode, znodes)
}

// stagingPrefix begins the name of the directory that has the new content of a folder until that is complete.
const stagingPrefix = ".zooctl-staged-"

func isStaged(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), stagingPrefix) }

// stagedIn returns the name of a writer's unfinished content in a directory, or "".
func stagedIn(dir *os.Root) string {
	entries, _ := fs.ReadDir(dir.FS(), ".") // the listing of its znodes reports a failure
	if i := slices.IndexFunc(entries, isStaged); i >= 0 {
		return entries[i].Name()
	}
	return ""
}

// writeInPlace keeps the directory itself, which may be a mount point or a working directory.
func writeInPlace(dir, znode string, znodes iter.Seq2[Znode, error]) (n int, err error) {
	staged, err := os.MkdirTemp(dir, stagingPrefix)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(staged)) }()
	if n, err = fill(staged, znode, znodes); err != nil {
		return 0, err
	}
	top, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	defer func() { _ = top.Close() }() // a folder has nothing to flush
	if err := WriteMissing(top, map[string]Absence{"": Unfinished}); err != nil {
		return 0, err
	}
	from := filepath.Base(staged)
	for _, list := range []string{Owner, chrootFile, ACLs, Metadata} {
		if err := moveOrRemove(top, from, list); err != nil {
			return 0, err
		}
	}
	if err := moveZnodes(top, from, "."); err != nil {
		return 0, err
	}
	return n, moveOrRemove(top, from, Missing)
}

// moveOrRemove makes a file like that of the same name in the directory from.
func moveOrRemove(top *os.Root, from, name string) error {
	err := top.Rename(filepath.Join(from, name), name)
	if errors.Is(err, fs.ErrNotExist) {
		return top.RemoveAll(name)
	}
	return err
}

// moveZnodes replaces the znodes in the directory to by those in from.
func moveZnodes(top *os.Root, from, to string) error {
	fresh, err := znodeFiles(top, from)
	if err != nil {
		return err
	}
	old, err := znodeFiles(top, to)
	if err != nil {
		return err
	}
	for name, isDir := range old {
		if !isDir || !fresh[name] {
			if err := top.RemoveAll(filepath.Join(to, name)); err != nil {
				return err
			}
		}
	}
	for name, isDir := range fresh {
		move := top.Rename
		if isDir && old[name] {
			move = func(from, to string) error { return moveZnodes(top, from, to) }
		}
		if err := move(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			return err
		}
	}
	return nil
}

// znodeFiles returns the names in a directory that stand for znodes or values, and whether each is a directory.
// Below the top it adds the records of a copy within the folder, which would overrule the new ones.
func znodeFiles(top *os.Root, dir string) (map[string]bool, error) {
	f, err := top.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	entries, err := f.ReadDir(-1)
	files := make(map[string]bool)
	nested := dir != "." && !strings.HasPrefix(dir, stagingPrefix)
	for _, e := range entries {
		if e.Name() == Value || !strings.HasPrefix(e.Name(), ".") || (nested && IsRecord(e.Name())) {
			files[e.Name()] = e.IsDir()
		}
	}
	return files, err
}

// hasContent reports whether a directory has more than a new repository or a killed writer
// leaves there.
func hasContent(entries []fs.DirEntry) bool {
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !strings.HasPrefix(e.Name(), ".git") && !isStaged(e)
	})
}
