package datadir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/errtext"
)

// ErrData means that the files cannot answer: they are foreign, damaged or incomplete.
var ErrData = errors.New("bad data")

// versionDir is the folder in dataDir and dataLogDir that has the files.
const versionDir = "version-2"

// File is a snapshot or a log.
type File struct {
	Path string
	Zxid int64 // from the name: the first of a log, or the last before a snapshot began
	Size int64
}

// Dir is the data of one server.
type Dir struct {
	snapshots, logs []File // oldest first
	dataDir, logDir string // with versionDir; "" for a single file
	logDirKnown     bool   // a folder without logs is no mistake of the user
}

// Open finds the files of a server. name is one of:
//
//   - a dataDir, or its version-2
//   - DATADIR,DATALOGDIR, or a folder that has both
//   - a zoo.cfg
//   - a single snapshot or log
func Open(name string) (*Dir, error) {
	info, err := os.Stat(name)
	if data, logs, two := strings.Cut(name, ","); two && errors.Is(err, fs.ErrNotExist) {
		return openPair(data, logs)
	}
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return openFolder(name)
	case !info.Mode().IsRegular():
		return nil, errtext.New(ErrData, "it is no regular file: save it to one first")
	}
	return openFile(name, info.Size())
}

func openFile(name string, size int64) (*Dir, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	kind, zxid := parseName(filepath.Base(name))
	files := []File{{name, zxid, size}}
	switch cmp.Or(Sniff(f), kind) {
	case Snapshot:
		return &Dir{snapshots: files}, nil
	case Log:
		return &Dir{logs: files}, nil
	}
	return openConfig(name)
}

func openFolder(name string) (*Dir, error) {
	d, err := list(name)
	if err != nil || !d.empty() {
		return d, err
	}
	var parts []*Dir
	entries, _ := os.ReadDir(name) // list has read it
	for _, e := range entries {
		part, err := list(filepath.Join(name, e.Name()))
		if err == nil && !part.empty() {
			parts = append(parts, part)
		}
	}
	switch {
	case len(parts) == 0:
		return nil, errNoFiles()
	case len(parts) == 1:
		return parts[0], nil
	case len(parts) == 2 && parts[0].complements(parts[1]):
		return join(parts[0], parts[1]), nil
	}
	return nil, errtext.New(ErrData, "it has several data directories: name one, such as %s", parts[0].dataDir)
}

func errNoFiles() error {
	return errtext.New(ErrData, "it has no snapshot or log of Apache ZooKeeper, such as version-2/snapshot.0")
}

func openPair(dataDir, logDir string) (*Dir, error) {
	data, err := list(dataDir)
	if err != nil {
		return nil, err
	}
	logs, err := list(logDir)
	if err != nil {
		return nil, err
	}
	d := data
	if !sameFile(data.dataDir, logs.dataDir) {
		d = join(data, logs)
	}
	if d.empty() {
		return nil, errNoFiles()
	}
	d.logDirKnown = true
	return d, nil
}

// join makes one server's data of two folders, in either order.
func join(data, logs *Dir) *Dir {
	if len(data.snapshots) == 0 && len(logs.snapshots) > 0 {
		data, logs = logs, data
	}
	return &Dir{
		snapshots: sorted(slices.Concat(data.snapshots, logs.snapshots)),
		logs:      sorted(slices.Concat(data.logs, logs.logs)),
		dataDir:   data.dataDir,
		logDir:    logs.dataDir,
	}
}

// list returns the files in a folder's version-2, or else in the folder.
func list(folder string) (*Dir, error) {
	inner := filepath.Join(folder, versionDir)
	if _, err := os.Stat(inner); err == nil {
		folder = inner
	}
	if info, err := os.Stat(folder); err == nil && !info.IsDir() { // a named pipe would block
		return nil, errtext.New(ErrData, "%s is no folder", folder)
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	folder = filepath.Clean(folder)
	d := &Dir{dataDir: folder, logDir: folder}
	for _, e := range entries {
		kind, zxid := parseName(e.Name())
		if kind == "" {
			continue
		}
		path := filepath.Join(folder, e.Name())
		info, err := os.Stat(path)
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running server has purged it
		case err != nil:
			return nil, err
		case !info.Mode().IsRegular():
		case kind == Snapshot:
			d.snapshots = append(d.snapshots, File{path, zxid, info.Size()})
		default:
			d.logs = append(d.logs, File{path, zxid, info.Size()})
		}
	}
	sorted(d.snapshots)
	sorted(d.logs)
	return d, nil
}

// parseName reads log.ZXID or snapshot.ZXID. Like a server, it ignores any suffix. For other names the zxid is -1.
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

// renamed reports whether a file has a suffix that no server writes, such as .bak.
func (f File) renamed() bool {
	parts := strings.SplitN(filepath.Base(f.Path), ".", 3)
	return len(parts) == 3 && (Kind(parts[0]) == Log || (parts[2] != "gz" && parts[2] != "snappy"))
}

func sorted(files []File) []File {
	slices.SortStableFunc(files, func(a, b File) int { return cmp.Compare(a.Zxid, b.Zxid) })
	return files
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

func (d *Dir) empty() bool { return len(d.snapshots)+len(d.logs) == 0 }

func (d *Dir) single() bool { return d.dataDir == "" }

// complements reports whether one folder has only snapshots and the other only logs.
func (d *Dir) complements(other *Dir) bool {
	return len(d.logs)+len(other.snapshots) == 0 || len(d.snapshots)+len(other.logs) == 0
}

// logsElsewhere reports whether the server probably has a dataLogDir that the user has not named.
func (d *Dir) logsElsewhere() bool { return len(d.logs) == 0 && !d.single() && !d.logDirKnown }

const nameBothFolders = "if the server has a dataLogDir, name both as DATADIR,DATALOGDIR, or name its zoo.cfg"

// logsAfter returns the logs that a server opens after a snapshot with this zxid.
func (d *Dir) logsAfter(zxid int64) []File {
	first := 0
	for i, f := range d.logs {
		if f.Zxid <= zxid {
			first = i
		}
	}
	return d.logs[first:]
}
