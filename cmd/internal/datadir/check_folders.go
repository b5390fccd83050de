package datadir

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/advice"
	"github.com/zooctl/zooctl/internal/userdir"
)

// checkFolders finds files in the wrong one of two folders.
func (c *checker) checkFolders() {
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
		for _, name := range []string{currentEpoch, acceptedEpoch} {
			if _, err := os.Stat(filepath.Join(from, name)); err == nil && group.kind == Snapshot {
				words = append(words, shellPath(filepath.Join(from, name)))
			}
		}
		problem := "with a dataLogDir, the server refuses logs among its snapshots, and snapshots among its logs"
		c.addAt(Fatal, group.files[i].Path, problem, remedy{"move all such files to " + group.folder, moveInto(group.folder, words...)})
	}
}

// checkIgnored finds data where the server does not look for it.
func (c *checker) checkIgnored() {
	for _, folder := range slices.Compact([]string{c.dataDir, c.logDir}) {
		switch {
		case c.expected != "":
			problem := fmt.Sprintf("a server reads only %s, which has no data, so it starts without znodes", c.expected)
			c.addAt(Loss, folder, problem, moveData(folder, c.expected))
		case filepath.Base(folder) == versionDir:
			c.checkNeighbours(folder)
		case c.settings.file != "":
			expected := filepath.Join(folder, versionDir)
			c.addAt(Loss, folder, "the server ignores these files: it reads only "+expected, moveData(folder, expected))
		}
	}
}

// moveData moves the files of a server to a folder that has none.
func moveData(from, to string) remedy {
	var words []string
	for _, name := range []string{"snapshot.*", "log.*", "*Epoch"} {
		if found, _ := fs.Glob(os.DirFS(from), name); len(found) > 0 { // the pattern is well-formed
			words = append(words, shellPath(from)+"/"+name)
		}
	}
	return remedy{"move the files to " + to, moveInto(to, words...)}
}

// checkNeighbours finds other data beside and inside a version-2, such as a backup that was unpacked there.
func (c *checker) checkNeighbours(folder string) {
	candidates := []string{filepath.Dir(folder)}
	for _, path := range entryPaths(filepath.Dir(folder), folder) {
		candidates = append(candidates, path, filepath.Join(path, versionDir))
	}
	for _, path := range candidates {
		if sameFile(path, c.dataDir) || sameFile(path, c.logDir) || slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.File == path }) {
			continue
		}
		other, err := listFiles(path)
		if err != nil || other.empty() {
			continue
		}
		newest := slices.MaxFunc(slices.Concat(other.snapshots, other.logs), byZxid)
		if newest.Zxid > c.At.Zxid || c.Znodes <= systemZnodes {
			problem := fmt.Sprintf("the server ignores these files, although they go up to %#x or further, and its own tree of %d znodes is at %#x", newest.Zxid, c.Znodes, c.At.Zxid)
			c.addAt(Warning, path, problem, remedy{text: compareIgnored.With(folder, path)})
		} else {
			c.addAt(Info, path, "the server ignores these older files", advise("none"))
		}
	}
}

// systemZnodes is the number of znodes of a new server.
const systemZnodes = 4

// checkOwners finds what root has restored or created. It takes the owner of the folders for the server's user.
func (c *checker) checkOwners() {
	for _, folder := range slices.Compact([]string{c.dataDir, c.logDir}) {
		user := max(ownerOf(folder), 0)
		if user == 0 {
			user = ownerOf(serverFolder(folder))
		}
		paths := append([]string{folder}, entryPaths(folder)...)
		if i := slices.IndexFunc(paths, func(path string) bool { return user > 0 && keepsOut(path, user) }); i >= 0 {
			problem := fmt.Sprintf("it belongs to another user than its folder, and a server that runs as user %d cannot use it", user)
			c.addAt(Warning, paths[i], problem, remedy{"give the files to the server's user", giveToUser.Line(user, advice.File(folder))})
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

// keepsOut reports whether a user cannot read a file or write to a version-2, whatever its groups are.
func keepsOut(path string, user int) bool {
	info, err := os.Stat(path)
	if err != nil || ownerOf(path) == user {
		return false
	}
	if info.IsDir() {
		return filepath.Base(path) == versionDir && info.Mode().Perm()&0o022 == 0
	}
	return info.Mode().Perm()&0o044 == 0
}

// checkNames finds files that an operator has probably meant to put aside.
func (c *checker) checkNames() {
	for _, f := range slices.Concat(c.snapshots, c.logs) {
		if f.renamed() && !slices.ContainsFunc(c.Findings, func(found Finding) bool { return found.File == f.Path && found.Command != "" }) {
			problem := "a suffix hides no file: the server takes it for one of its own"
			c.addAt(Warning, f.Path, problem, advise("if it is a copy, move the file out of %s; otherwise remove the suffix", versionDir))
		}
	}
}

// nameForContent returns the name that makes a server read a snapshot with this compression, which is "" or a
// suffix. Servers go by the name.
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
