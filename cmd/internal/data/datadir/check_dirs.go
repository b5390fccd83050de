package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// checkDirs reports logs in the dataDir and snapshots in the dataLogDir, if the two directories differ.
func (c *checker) checkDirs() {
	for _, group := range []struct {
		kind   Kind
		files  []File
		folder string
	}{{Snapshot, c.snapshots, c.dataDir}, {Log, c.logs, c.logDir}} {
		i := slices.IndexFunc(group.files, func(f File) bool { return filepath.Dir(f.Path) != group.folder })
		if i < 0 {
			continue
		}

		from := filepath.Dir(group.files[i].Path)
		words := []string{shellPath(from) + "/" + string(group.kind) + ".*"}
		for _, name := range []string{currentEpochFile, acceptedEpochFile} {
			if _, err := os.Stat(filepath.Join(from, name)); err == nil && group.kind == Snapshot {
				words = append(words, shellPath(filepath.Join(from, name)))
			}
		}

		problem := "with a dataLogDir, the server refuses logs among its snapshots, and snapshots among its logs"
		c.addFileFinding(Fatal, group.files[i].Path, problem, remedy{"move all such files to " + group.folder, moveCommand(group.folder, words...)})
	}
}

// checkOwners reports the first file in each directory that the server cannot access, typically because root
// restored or created it. It assumes that the server runs as the owner of version-2 or, if that is root, as
// the owner of the parent directory.
func (c *checker) checkOwners() {
	for _, dirPath := range slices.Compact([]string{c.dataDir, c.logDir}) {
		user := max(ownerOf(dirPath), 0)
		if user == 0 {
			user = ownerOf(stripVersionDir(dirPath))
		}
		paths := append([]string{dirPath}, entryPaths(dirPath)...)
		if i := slices.IndexFunc(paths, func(path string) bool { return user > 0 && deniesAccess(path, user) }); i >= 0 {
			problem := fmt.Sprintf("it belongs to another user than its folder, and a server that runs as user %d cannot use it", user)
			c.addFileFinding(Warning, paths[i], problem, remedy{"give the files to the server's user", giveToUser.Line(user, hints.File(dirPath))})
		}
	}
}

// ownerOf returns the user id of a file's owner, or -1.
func ownerOf(path string) int {
	if info, err := os.Stat(path); err == nil {
		if uid, known := userdir.Owner(info); known {
			return uid
		}
	}
	return -1
}

// deniesAccess reports whether user is unable to read the file, or write to the version-2 directory, at path,
// regardless of group membership.
func deniesAccess(path string, user int) bool {
	info, err := os.Stat(path)
	if err != nil || ownerOf(path) == user {
		return false
	}
	if info.IsDir() {
		return filepath.Base(path) == versionDir && info.Mode().Perm()&0o022 == 0
	}
	return info.Mode().Perm()&0o044 == 0
}

// checkNames reports files with a suffix such as .bak. The operator probably meant to disable them, but the
// server still reads them.
func (c *checker) checkNames() {
	for _, f := range slices.Concat(c.snapshots, c.logs) {
		if f.hasUnexpectedSuffix() && !slices.ContainsFunc(c.Findings, func(found Finding) bool { return found.File == f.Path && found.Command != "" }) {
			problem := "a suffix hides no file: the server takes it for one of its own"
			c.addFileFinding(Warning, f.Path, problem, textRemedy("if it is a copy, move the file out of %s; otherwise remove the suffix", versionDir))
		}
	}
}

// nameForContent returns path with the suffix that matches the snapshot's actual compression ("", ".gz" or
// ".snappy"). Servers choose the decompressor by file name.
func nameForContent(path, compression string) string {
	suffix := filepath.Ext(path)
	if suffix != gzipSuffix && suffix != snappySuffix {
		suffix = ""
	}
	if suffix == compression {
		return path
	}
	return strings.TrimSuffix(path, suffix) + compression
}
