package folder

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/filetree"
)

// Refresh is like [Write], but dir may hold an earlier export of the same znode. It replaces the znode and
// metadata files and keeps other dotfiles, such as .git. If znodes yields an error, dir is left unchanged.
func Refresh(dir, znode string, znodes iter.Seq2[Znode, error]) (int, error) {
	return write(dir, znode, znodes, true)
}

// stagingPrefix starts the name of the staging directory, which holds new content until it is complete.
const stagingPrefix = ".zooctl-staged-"

func isStagingDir(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), stagingPrefix) }

// findStagingDir returns the name of a staging directory in dir, or "".
func findStagingDir(dir *os.Root) string {
	entries, _ := fs.ReadDir(dir.FS(), ".") // listing the znodes will report any error
	if i := slices.IndexFunc(entries, isStagingDir); i >= 0 {
		return entries[i].Name()
	}
	return ""
}

// replaceContent writes the new export to a staging directory and then moves its files into place. The export
// is marked [Unfinished] during the moves, so that readers reject it after an interruption.
func replaceContent(files filetree.Target, znode string, znodes iter.Seq2[Znode, error]) (n int, err error) {
	staged := stagingPrefix + rand.Text()[:10]
	if err := files.Mkdir(staged); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, files.RemoveAll(staged)) }()

	if n, err = writeContents(files, staged, znode, znodes); err != nil {
		return 0, err
	}

	if err := files.Replace(Missing, missingLines(map[string]Absence{"": Unfinished}), 0o600); err != nil {
		return 0, err
	}
	for _, list := range []string{Owner, chrootFile, privateFile, ACLs, Metadata} {
		if err := moveOrRemove(files, staged, list); err != nil {
			return 0, err
		}
	}
	if err := moveZnodes(files, staged, "."); err != nil {
		return 0, err
	}
	return n, moveOrRemove(files, staged, Missing)
}

// moveOrRemove moves from/name to name. If the source does not exist, it removes name instead.
func moveOrRemove(files filetree.Target, from, name string) error {
	err := files.Rename(path.Join(from, name), name)
	if errors.Is(err, fs.ErrNotExist) {
		return files.RemoveAll(name)
	}
	return err
}

// moveZnodes moves the znode files from one directory to another, replacing all znode files at the
// destination.
func moveZnodes(files filetree.Target, from, to string) error {
	fresh, err := znodeFiles(files, from)
	if err != nil {
		return err
	}
	old, err := znodeFiles(files, to)
	if err != nil {
		return err
	}

	for name, isDir := range old {
		if !isDir || !fresh[name] {
			if err := files.RemoveAll(path.Join(to, name)); err != nil {
				return err
			}
		}
	}

	for name, isDir := range fresh {
		move := files.Rename
		if isDir && old[name] {
			move = func(from, to string) error { return moveZnodes(files, from, to) }
		}
		if err := move(path.Join(from, name), path.Join(to, name)); err != nil {
			return err
		}
	}
	return nil
}

// znodeFiles returns the names in dir that represent znodes or values, mapped to whether each is a directory.
// In subdirectories it includes the metadata files of nested exports, which would override the new metadata
// if they were kept.
func znodeFiles(target filetree.Target, dir string) (map[string]bool, error) {
	entries, err := target.ReadDir(dir)
	files := make(map[string]bool)
	nested := dir != "." && !strings.HasPrefix(dir, stagingPrefix)
	for _, e := range entries {
		if e.Name() == Value || !strings.HasPrefix(e.Name(), ".") || (nested && IsRecord(e.Name())) {
			files[e.Name()] = e.IsDir()
		}
	}
	return files, err
}

// hasContent reports whether a directory contains anything besides git's files and the remains of an
// interrupted export.
func hasContent(entries []fs.DirEntry) bool {
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !strings.HasPrefix(e.Name(), ".git") && !isStagingDir(e) && (e.Name() != Missing || !slices.ContainsFunc(entries, isStagingDir))
	})
}
