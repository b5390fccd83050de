package folder

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/ops"
)

// Reserved file names. No znode name maps to any of them.
const (
	Value = ".value"         // holds the value of a znode that is a directory
	Owner = ".zooctl-mirror" // holds the path of the root znode
	ACLs  = ".zooctl-acl"    // holds the access control lists

	Metadata = ".zooctl-meta"    // holds null data, counters, and long names in full
	Missing  = ".zooctl-missing" // lists the znodes that were not exported

	// Written is the log of the files that a mirror has written. It contains a line "+NAME" for each created
	// file or directory, and "-NAME" for each deletion. Znode names cannot contain line breaks.
	Written = ".zooctl-files"

	chrootFile = ".zooctl-chroot" // holds the chroot of the exporting session

	// privateFile stands for [PrivateMark] in the copy of a mirror, which has no log. Its content is irrelevant.
	privateFile = ".zooctl-private"
)

// SourceMark prefixes the connection string of a mirror in [Written].
const SourceMark = "/source/"

// PrivateMark records in [Written] that the mirror may have znodes that not every client can read.
const PrivateMark = "/private"

// EphemeralMark prefixes a file name in [Written] to record that the file's znode is ephemeral.
const EphemeralMark = "/ephemeral/"

// IsRecord reports whether name, relative to the export directory, is a metadata file.
func IsRecord(name string) bool {
	return slices.Contains([]string{Owner, ACLs, Metadata, Missing, Written, chrootFile, privateFile}, name)
}

// solrValueFile is Solr's equivalent of [Value]. It is recognized only in directories without an [Owner] file.
const solrValueFile = "zknode.data"

// shortNameSeparator precedes the hash in a shortened file name. No other file name contains it, because "%"
// is escaped.
const shortNameSeparator = "%~"

// Name returns the file name of a znode, relative to the export directory. below is the znode's path relative
// to the subtree root. The root itself has the path "" and the name ".".
func Name(below string) string { return nameForOS(runtime.GOOS, below) }

// nameForOS implements [Name] for the operating system goos. Names written on any system can be read on all
// others.
func nameForOS(goos, below string) string {
	below = strings.TrimPrefix(below, "/")
	if below == "" {
		return "."
	}

	parts := strings.Split(strings.ReplaceAll(below, "%", "%25"), "/")
	for i, p := range parts {
		if rest, ok := strings.CutPrefix(p, "."); ok {
			parts[i] = "%2E" + rest
		}
		if goos == "windows" {
			parts[i] = escapeForWindows(parts[i])
		}
	}
	return strings.Join(parts, "/")
}

// escapeForWindows escapes the parts of a name that Windows forbids: reserved characters, a trailing dot or
// space, and device names with or without an extension.
func escapeForWindows(name string) string {
	stem, _, _ := strings.Cut(name, ".")
	device := isWindowsDevice(strings.ToUpper(strings.TrimRight(stem, " ")))
	var b strings.Builder
	for i, c := range []byte(name) {
		if strings.IndexByte(`<>:"\|?*`, c) >= 0 || (i == 0 && device) || (i == len(name)-1 && (c == '.' || c == ' ')) {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

func isWindowsDevice(name string) bool {
	if strings.HasPrefix(name, "COM") || strings.HasPrefix(name, "LPT") {
		return slices.Contains(strings.Split("0123456789¹²³", ""), name[3:])
	}
	return slices.Contains([]string{"CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$"}, name)
}

// isNameTooLong reports whether the last element of a path is too long for a file name.
func isNameTooLong(below string) bool {
	return len(Name(below[strings.LastIndexByte(below, '/')+1:])) > filetree.MaxNameLength
}

// shortName is like [Name], but replaces each element that is too long for the file system with a prefix and
// a hash.
func shortName(below string) string {
	const startBytes, hashBytes = 100, 16
	parts := strings.Split(Name(below), "/")
	for i, p := range parts {
		if len(p) > filetree.MaxNameLength {
			sum := sha256.Sum256([]byte(p))
			parts[i] = strings.ToValidUTF8(p[:startBytes], "") + shortNameSeparator + hex.EncodeToString(sum[:hashBytes])
		}
	}
	return strings.Join(parts, "/")
}

// isEditorBackup reports whether a file is named like a backup made by an editor or merge tool.
func isEditorBackup(file string) bool {
	if strings.HasSuffix(file, "~") || (strings.HasPrefix(file, "#") && strings.HasSuffix(file, "#")) {
		return true
	}
	return slices.Contains([]string{".bak", ".orig", ".rej", ".save", ".swp"}, filepath.Ext(file))
}

// znodeName returns the znode name for a file name, which may be shortened.
func (m *metadata) znodeName(file string) (string, error) {
	if name, ok := m.longNames[file]; ok {
		return name, nil
	}
	if strings.Contains(file, shortNameSeparator) {
		return "", fmt.Errorf("this file name was shortened from a long znode name, but the full name is missing from %s", Metadata)
	}
	return unescapeName(file)
}

// unescapeName is the inverse of [Name] for a single path element.
func unescapeName(file string) (string, error) {
	name, err := url.PathUnescape(file)
	if err != nil {
		return "", fmt.Errorf(`"%%" in a file name must be escaped as "%%25"`)
	}
	if strings.Contains(name, "/") {
		return "", fmt.Errorf("a znode name cannot contain %q", "/")
	}
	return name, ops.CheckPath("/" + name)
}

// ErrSameFile reports that two znodes map to the same file, such as DB and db on a case-insensitive file
// system.
var ErrSameFile = errors.New("two znodes map to the same file")
