package datadir

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// ErrBadData means that the files are damaged, incomplete, or not ZooKeeper data.
var ErrBadData = errors.New("bad data")

// versionDir is the subdirectory of dataDir and dataLogDir that contains the files.
const versionDir = "version-2"

// File is a snapshot or transaction log, on disk or in an archive.
type File struct {
	Path string
	Zxid int64 // from the file name: a log's first zxid, or the last zxid before a snapshot began
	Size int64

	section *io.SectionReader // the content, if the file is in an archive
}

// open returns the content of the file, and a function that closes it.
func (f File) open() (io.ReaderAt, func(), error) {
	if f.section != nil {
		return f.section, func() {}, nil
	}
	file, err := os.Open(f.Path)
	return file, func() { _ = file.Close() }, err // read-only, so a close error is harmless
}

// Dir is the set of snapshots and transaction logs of one server. Use [Open] to create a Dir.
type Dir struct {
	snapshots, logs []File // oldest first
	dataDir, logDir string // the directories that hold the files, usually named version-2; "" for a single file
	logDirKnown     bool   // logDir was specified, so having no logs does not suggest a forgotten dataLogDir
	inSubdir        bool   // the data was found in a subdirectory of the path that the user gave
	// dirServerReads is set only if the files are misplaced. It is the empty or missing directory that a server reads.
	dirServerReads string
	settings       settings

	spool         *os.File        // temporary file with the unpacked archive; nil if not an archive
	archivedFiles map[string]File // the archive's files in dataDir, by base name

	lastZxidBeforeEpoch map[File]int64 // cache for lastChangeBefore
}

// Close releases the temporary file of an unpacked archive, if any.
func (d *Dir) Close() {
	if d.spool != nil {
		_ = d.spool.Close() // the temporary file is being discarded
	}
}

// parseName parses log.ZXID or snapshot.ZXID, ignoring any suffix as a server does. For other names it
// returns "" and -1.
func parseName(name string) (Kind, int64) {
	prefix, number, _ := strings.Cut(name, ".")
	kind := Kind(prefix)
	number, _, _ = strings.Cut(number, ".")
	zxid, err := strconv.ParseUint(number, 16, 63)
	if err != nil || (kind != Snapshot && kind != Log) {
		return "", -1
	}
	return kind, int64(zxid)
}

// hasUnexpectedSuffix reports whether a file has a suffix that no server writes, such as .bak.
func (f File) hasUnexpectedSuffix() bool {
	parts := strings.SplitN(filepath.Base(f.Path), ".", 3)
	return len(parts) == 3 && (Kind(parts[0]) == Log || (parts[2] != "gz" && parts[2] != "snappy"))
}

func byZxid(a, b File) int { return cmp.Compare(a.Zxid, b.Zxid) }

func sortByZxid(files []File) []File {
	slices.SortStableFunc(files, byZxid)
	return files
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

func (d *Dir) empty() bool { return len(d.snapshots)+len(d.logs) == 0 }

// HasLogs reports whether there is any transaction log.
func (d *Dir) HasLogs() bool { return len(d.logs) > 0 }

func (d *Dir) isSingleFile() bool { return d.dataDir == "" }

// complements reports whether one directory contains only snapshots and the other only logs.
func (d *Dir) complements(other *Dir) bool {
	return len(d.logs)+len(other.snapshots) == 0 || len(d.snapshots)+len(other.logs) == 0
}

// logsElsewhere reports whether the server probably has a dataLogDir that the user has not named.
func (d *Dir) logsElsewhere() bool { return len(d.logs) == 0 && !d.isSingleFile() && !d.logDirKnown }

const specifyBothDirs = "if the server has a dataLogDir, name both as DATADIR,DATALOGDIR, or name its zoo.cfg"

// logsAfter returns the logs that a server replays after loading a snapshot with the given zxid: the last log
// that begins at or before zxid, if any, and all later logs.
func (d *Dir) logsAfter(zxid int64) []File {
	first := 0
	for i, f := range d.logs {
		if f.Zxid <= zxid {
			first = i
		}
	}
	return d.logs[first:]
}
