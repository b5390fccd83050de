package folder

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// inheritMetadata merges the metadata that enclosing export directories hold about dir. Without it, restoring a
// subdirectory would make its secrets public and prune the znodes that the export excluded. The metadata
// closest to a znode takes precedence.
func (f *Folder) inheritMetadata(dir string) error {
	dir, err := filepath.EvalSymlinks(dir)
	if err == nil {
		dir, err = physicalAbs(dir)
	}
	if err != nil {
		return err
	}

	var names []string // path elements from dir down to the opened directory
	for f.origin == "" {
		above, name := filepath.Dir(dir), filepath.Base(dir)
		// A dot directory is never part of an enclosing export.
		if above == dir || strings.HasPrefix(name, ".") || isSharedDir(above) {
			return nil
		}

		dir, names = above, slices.Insert(names, 0, name)
		if !hasMetadataFiles(dir) {
			continue
		}
		if err := f.inheritFrom(dir, names); err != nil {
			if bad, ok := errors.AsType[*Error](err); ok {
				bad.File = strings.Repeat("../", len(names)) + bad.File
			}
			return err
		}
	}
	return nil
}

// physicalAbs is like filepath.Abs but resolves symbolic links in the working directory.
func physicalAbs(name string) (string, error) {
	if filepath.IsAbs(name) {
		return name, nil
	}
	wd, err := os.Getwd()
	if err == nil {
		wd, err = filepath.EvalSymlinks(wd)
	}
	return filepath.Join(wd, name), err
}

// isSharedDir reports whether a directory has the sticky bit, like /tmp, or cannot be inspected. Its metadata
// is not trusted, because any user could have planted an ACL file there.
func isSharedDir(dir string) bool {
	info, err := os.Stat(dir)
	return err != nil || info.Mode()&fs.ModeSticky != 0
}

func hasMetadataFiles(dir string) bool {
	return slices.ContainsFunc([]string{Owner, ACLs, Metadata, Missing}, func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	})
}

// inheritFrom merges the metadata of the enclosing export in dir. names holds the path elements from dir down
// to the opened directory.
func (f *Folder) inheritFrom(dir string, names []string) error {
	top, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = top.Close() }() // a directory handle has nothing to flush
	owner, outer, err := readRootAndMetadata(top)
	if err != nil {
		return err
	}

	below := ""
	for _, name := range names {
		znode, err := outer.znodeName(name)
		if err != nil {
			return nil //nolint:nilerr // not a valid znode name, so the directory is not part of that export
		}
		below += "/" + znode
	}

	if owner != "" {
		f.origin = strings.TrimSuffix(owner, "/") + below
		f.metadata.chroot = outer.chroot
	}
	for file := range outer.ephemeral {
		if rest, ok := strings.CutPrefix(file, strings.Join(names, "/")+"/"); ok {
			f.metadata.ephemeral[rest] = true
		}
	}
	f.metadata.addSubtree(outer, below)
	return nil
}

// addSubtree merges the metadata that the enclosing export, outer, holds for one subtree. below is the
// subtree's path within that export. ACLs and Meta already in m take precedence.
func (m *metadata) addSubtree(outer *metadata, below string) {
	copySubtree(m.acls, outer.acls, below)
	copySubtree(m.meta, outer.meta, below)
	maps.Copy(m.longNames, outer.longNames)
	m.ignored = append(m.ignored, outer.ignored...)
	if outer.mayBePrivate(below) {
		m.privateMirrors[""] = true
	}

	for znode, reason := range outer.missing {
		if rest, ok := cutSubtree(znode, below); ok {
			m.markMissing(rest, reason)
		} else if _, ok := cutSubtree(below, znode); ok {
			m.markMissing("", reason)
		}
	}
}

func copySubtree[V any](to, from map[string]V, below string) {
	for znode, v := range from {
		rest, ok := cutSubtree(znode, below)
		if _, own := to[rest]; ok && !own {
			to[rest] = v
		}
	}
}

// cutSubtree returns the path of a znode relative to top, if it is top or below it.
func cutSubtree(znode, top string) (string, bool) {
	rest, ok := strings.CutPrefix(znode, top)
	return rest, ok && (rest == "" || rest[0] == '/')
}
