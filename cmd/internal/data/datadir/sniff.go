package datadir

import (
	"io"
	"math"
	"os"
	"slices"
)

// Kind is the type of a data file. Its value is the file name prefix.
type Kind string

// The kinds of files.
const (
	Snapshot Kind = "snapshot"
	Log      Kind = "log"
)

// A file header consists of a 4-byte magic number, the format version (2), and 8 bytes that servers do not
// use.
const (
	snapshotMagic = "ZKSN\x00\x00\x00\x02"
	logMagic      = "ZKLG\x00\x00\x00\x02"
	headerBytes   = 16
)

// Sniff detects from a file's header whether it is a snapshot or a log. It returns "" for any other file.
func Sniff(file io.ReaderAt) Kind {
	var magic [len(snapshotMagic)]byte
	in, compression := decompress(io.NewSectionReader(file, 0, math.MaxInt64))
	_, _ = io.ReadFull(in, magic[:]) // a short read fails the comparisons below
	switch {
	case string(magic[:]) == snapshotMagic:
		return Snapshot
	case string(magic[:]) == logMagic && compression == "":
		return Log
	}
	return ""
}

// HasDataFiles reports whether a directory or its version-2 subdirectory contains snapshots or logs.
func HasDataFiles(dirPath string) bool {
	d, err := listDataDir(dirPath)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(slices.Concat(d.snapshots, d.logs), func(f File) bool {
		file, err := os.Open(f.Path)
		if err != nil {
			return false
		}
		defer file.Close()
		return Sniff(file) != ""
	})
}
