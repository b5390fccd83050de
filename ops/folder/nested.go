package folder

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// nestedCopy is a directory with records of its own, as 'cp /app/db conf/db' makes one within conf.
type nestedCopy struct {
	dir     string // relative to the folder
	origin  string
	ignored []string
}

// describesCopy reports whether a directory was written as a folder of its own, or is being written.
func describesCopy(files []fs.DirEntry) bool {
	return slices.ContainsFunc(files, func(e fs.DirEntry) bool { return IsRecord(e.Name()) || isStaged(e) })
}

// addNested adds the records of the directory of a znode below the top. Without them, a restore of the whole
// folder would make the secrets of that part public. The nearest record of a znode wins.
func (f *Folder) addNested(dir *os.Root, name, znode string) error {
	if _, known := f.nested[znode]; known {
		return nil
	}
	owner, inner, err := readRecords(dir)
	if err != nil {
		if bad, ok := errors.AsType[*Error](err); ok {
			bad.File = path.Join(name, bad.File)
		}
		return err
	}
	for below, acl := range inner.acls {
		f.lists.acls[znode+below] = acl
	}
	for below, meta := range inner.meta {
		f.lists.meta[znode+below] = meta
	}
	for below, why := range inner.missing {
		f.lists.markMissing(znode+below, why)
	}
	for file := range inner.ephemeral {
		f.lists.ephemeral[path.Join(name, file)] = true
	}
	maps.Copy(f.lists.longNames, inner.longNames)
	f.nested[znode] = nestedCopy{dir: name, origin: owner, ignored: inner.ignored}
	return nil
}

// nearestACLs returns the file of ACLs that is nearest above a znode, and the path that the znode has in it.
func (f *Folder) nearestACLs(znode string) (file, below string) {
	for top := znode; top != ""; top = top[:max(strings.LastIndexByte(top, '/'), 0)] {
		if n, ok := f.nested[top]; ok {
			file = path.Join(n.dir, ACLs)
			if _, err := f.dirs.Top.Lstat(file); err == nil {
				return file, znode[len(top):]
			}
		}
	}
	return ACLs, znode
}
