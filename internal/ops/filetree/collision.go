package filetree

import (
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// NameCollisionError reports a name that the file system treats as equal to an existing name, such as db and
// DB.
type NameCollisionError struct {
	Other string // the existing name; "" if unknown, as with Windows short (8.3) names
}

func (e *NameCollisionError) Error() string {
	if e.Other == "" {
		return "the name collides with another file on this file system"
	}
	return "this file system ignores case, and " + e.Other + " has the file"
}

// MessageFor returns an error message that mentions znode paths instead of file names. znode is the znode
// whose file collided.
func (e *NameCollisionError) MessageFor(znode string) string {
	name, err := url.PathUnescape(path.Base(e.Other))
	if err != nil || e.Other == "" {
		return e.Error()
	}
	return "this file system ignores case, so it would share a file with " + path.Join(path.Dir(znode), name)
}

// DetectCollisions wraps files so that two names never refer to one file on a case-insensitive file system. A
// colliding name fails with a *[NameCollisionError]. dir is the directory that files writes to; it need not
// exist yet.
func DetectCollisions(files Target, dir string) Target {
	if !IgnoresCase(dir) {
		return files
	}
	return &collisionChecker{files, make(map[string]map[string]string)}
}

// IgnoresCase reports whether the file system of dir is case-insensitive. To avoid writing, it probes
// existing names in dir or its nearest ancestor that has a suitable name.
func IgnoresCase(dir string) bool {
	dir, _ = filepath.Abs(dir) // Abs fails only without a working directory, and then so does the write
	for _, name := range sampleNames(dir) {
		other := strings.Map(swapCase, name)
		if file, err := os.Lstat(filepath.Join(dir, name)); err == nil && other != name {
			same, err := os.Lstat(filepath.Join(dir, other))
			return err == nil && os.SameFile(file, same)
		}
	}
	return filepath.Dir(dir) != dir && IgnoresCase(filepath.Dir(dir))
}

func sampleNames(dir string) []string {
	f, err := os.Open(dir + string(filepath.Separator)) // the trailing separator avoids blocking on a named pipe
	if err != nil {
		return nil
	}
	defer f.Close()
	names, _ := f.Readdirnames(32) // the result is empty for an empty or unreadable directory
	return names
}

func swapCase(r rune) rune {
	if lower := r | ' '; 'a' <= lower && lower <= 'z' {
		return r ^ ' '
	}
	return r
}

// foldCase returns the case-folded form of a name.
func foldCase(name string) string {
	if runtime.GOOS == "darwin" { // macOS also equates composed and decomposed Unicode
		name = norm.NFD.String(name)
	}
	return strings.ToUpper(name)
}

// collisionChecker is the [Target] that [DetectCollisions] returns for a case-insensitive file system.
type collisionChecker struct {
	Target

	namesByDir map[string]map[string]string // directory -> folded name -> actual name
}

// check fails if any element of name collides with an existing name.
func (c *collisionChecker) check(name string) error {
	dir, base := path.Dir(name), path.Base(name)
	if name == dir {
		return nil
	}
	if err := c.check(dir); err != nil {
		return err
	}

	known, listed := c.namesByDir[dir][foldCase(base)], c.namesByDir[dir] != nil
	if known == base {
		return nil
	}
	_, statErr := c.Target.Lstat(name)
	if listed && known == "" && statErr != nil {
		return nil
	}

	// Refresh the cache, because another process may have changed the directory.
	entries, err := c.ReadDir(dir)
	if err != nil {
		return nil //nolint:nilerr // the operation that follows reports an unusable directory
	}
	c.namesByDir[dir] = make(map[string]string, len(entries))
	for _, e := range entries {
		c.namesByDir[dir][foldCase(e.Name())] = e.Name()
	}

	known = c.namesByDir[dir][foldCase(base)]
	switch {
	case known != "" && known != base:
		return &NameCollisionError{path.Join(dir, known)}
	case known == "" && statErr == nil:
		return &NameCollisionError{}
	}
	return nil
}

func (c *collisionChecker) create(name string, write func() error) error {
	err := c.check(name)
	if err == nil {
		err = write()
	}
	if names := c.namesByDir[path.Dir(name)]; err == nil && names != nil {
		names[foldCase(path.Base(name))] = path.Base(name)
	}
	return err
}

func (c *collisionChecker) remove(name string, remove func(string) error) error {
	if err := c.check(name); err != nil {
		return errors.Join(fs.ErrNotExist, err)
	}
	delete(c.namesByDir[path.Dir(name)], foldCase(path.Base(name)))
	if c.namesByDir[name] != nil {
		maps.DeleteFunc(c.namesByDir, func(dir string, _ map[string]string) bool { return strings.HasPrefix(dir+"/", name+"/") })
	}
	return remove(name)
}

func (c *collisionChecker) Lstat(name string) (fs.FileInfo, error) {
	if err := c.check(name); err != nil {
		return nil, err
	}
	return c.Target.Lstat(name)
}

func (c *collisionChecker) Mkdir(name string) error {
	return c.create(name, func() error { return c.Target.Mkdir(name) })
}

func (c *collisionChecker) Create(name string, data []byte) error {
	return c.create(name, func() error { return c.Target.Create(name, data) })
}

func (c *collisionChecker) Replace(name string, data []byte, mode fs.FileMode) error {
	return c.create(name, func() error { return c.Target.Replace(name, data, mode) })
}

func (c *collisionChecker) Remove(name string) error    { return c.remove(name, c.Target.Remove) }
func (c *collisionChecker) RemoveAll(name string) error { return c.remove(name, c.Target.RemoveAll) }

func (c *collisionChecker) Rename(from, to string) error {
	return c.create(to, func() error {
		return c.remove(from, func(string) error { return c.Target.Rename(from, to) })
	})
}
