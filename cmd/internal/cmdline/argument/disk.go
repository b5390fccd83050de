package argument

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const readDisk hints.Hint = "this command cannot read a data directory (disk:DIR), so it treated the argument as a znode path; run `zooctl demo --seed disk:{dir}` to explore the data in a temporary ensemble, or `zooctl cp disk:{dir} @FILE` to export it"

const diskPrefix = "disk:"

// SplitDiskLocation splits disk:DIR[:/PATH]. It reports false for any other argument, including one that refers to a
// context or host named "disk" or to an existing local file.
func (r Reader) SplitDiskLocation(arg string) (dir, path string, ok bool) {
	rest, ok := strings.CutPrefix(arg, diskPrefix)
	if prefix, _, found := CutEnsemble(arg); !ok || (found && !strings.HasSuffix(prefix, ":")) {
		return "", "", false
	}
	if exists(arg) || (strings.HasPrefix(rest, "/") && r.mayBeContext("disk")) {
		return "", "", false
	}
	volume := filepath.VolumeName(rest)
	dir, path, _ = strings.Cut(rest[len(volume):], ":/")
	return r.DataDirectory(cmp.Or(volume+dir, ".")), "/" + strings.TrimSuffix(path, "/"), true
}

// DataDirectory expands "~" in DIR, or in both of DATADIR,DATALOGDIR.
func (r Reader) DataDirectory(name string) string {
	if data, logs, two := strings.Cut(name, ","); two {
		return userdir.Expand(r.Getenv, data) + "," + userdir.Expand(r.Getenv, logs)
	}
	return userdir.Expand(r.Getenv, name)
}

// DiskHint returns a hint for a missing znode whose path contains "disk:" and so was probably meant as a data
// directory. For other paths it returns "".
func DiskHint(path string) string {
	_, rest, found := strings.Cut(path, "/"+diskPrefix)
	if !found {
		return ""
	}
	dir, _, _ := strings.Cut(rest, ":/")
	if !exists(strings.Split(dir, ",")[0]) { // resolving it as a znode path removed "." and "..", so dir may be wrong
		return readDisk.With()
	}
	return readDisk.With(dir)
}

// CompleteDisk completes local files after "disk:". It does not complete znodes, which would require
// replaying the transaction log on each key press.
func (r Reader) CompleteDisk(word string) []string {
	start := len(diskPrefix)
	if comma := strings.LastIndexByte(word, ','); comma >= 0 {
		start = comma + 1
	}
	return r.completeLocal(word, start)
}

// CompleteAtFile offers local files after "@".
func (r Reader) CompleteAtFile(word string) []string { return r.completeLocal(word, len("@")) }

// completeLocal offers the local files whose names begin like word[start:].
func (r Reader) completeLocal(word string, start int) []string {
	dir, stem := filepath.Split(word[start:])
	local := cmp.Or(userdir.Expand(r.Getenv, dir), ".")
	entries, _ := os.ReadDir(local) // on error, offer nothing

	var names []string
	for _, e := range entries {
		name := e.Name()
		hidden := stem == "" && name[0] == '.'
		if hidden || !strings.HasPrefix(name, stem) || strings.ContainsFunc(name, unicode.IsControl) {
			continue
		}

		if info, err := os.Stat(filepath.Join(local, name)); err == nil && info.IsDir() {
			name += "/"
		}
		names = append(names, word[:start]+dir+name)
	}
	return names
}
