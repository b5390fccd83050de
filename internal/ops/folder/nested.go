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

// nestedExport is an export directory inside another, with its own metadata files. For example, 'cp /app/db
// conf/db' creates one inside conf.
type nestedExport struct {
	dir     string // relative to the outer export directory
	origin  string
	ignored []string

	listsOpenRoot bool // see [Znode.WasOpenRoot]
}

// isExportDir reports whether a directory listing belongs to an export directory, possibly an unfinished one.
func isExportDir(files []fs.DirEntry) bool {
	return slices.ContainsFunc(files, func(e fs.DirEntry) bool { return IsRecord(e.Name()) || isStagingDir(e) })
}

// addNested merges the metadata of a nested export directory. Without its ACLs, restoring the outer directory
// would make the nested secrets public. The metadata closest to a znode takes precedence.
func (f *Folder) addNested(dir *os.Root, name, znode string) error {
	if _, known := f.nested[znode]; known {
		return nil
	}

	owner, inner, err := readRootAndMetadata(dir)
	if err != nil {
		if bad, ok := errors.AsType[*Error](err); ok {
			bad.File = path.Join(name, bad.File)
		}
		return err
	}

	// A copy lists an open root because of its own parent. Here it has another parent, whose directory decides.
	listsOpenRoot := owner != "" && slices.Equal(inner.acls[""], []string{"world:anyone:cdrwa"})
	if listsOpenRoot {
		delete(inner.acls, "")
	}

	if inner.mayBePrivate("") {
		f.metadata.privateMirrors[znode] = true
	}
	for below, acl := range inner.acls {
		f.metadata.acls[znode+below] = acl
	}
	for below, meta := range inner.meta {
		f.metadata.meta[znode+below] = meta
	}
	for below, reason := range inner.missing {
		f.metadata.markMissing(znode+below, reason)
	}
	for file := range inner.ephemeral {
		f.metadata.ephemeral[path.Join(name, file)] = true
	}
	maps.Copy(f.metadata.longNames, inner.longNames)

	f.nested[znode] = nestedExport{dir: name, origin: owner, ignored: inner.ignored, listsOpenRoot: listsOpenRoot}
	return nil
}

// nearestACLFile returns the closest ACL file above a znode, and the znode's path as written in that file.
func (f *Folder) nearestACLFile(znode string) (file, below string) {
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

// isHandMade reports whether a znode's directory lies outside every directory with an [Owner] file.
func (f *Folder) isHandMade(znode string) bool {
	for top := znode; top != ""; top = top[:strings.LastIndexByte(top, '/')] {
		if f.nested[top].origin != "" {
			return false
		}
	}
	return f.origin == ""
}
