package datadir

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Open finds a server's data files. name is one of:
//
//   - a dataDir, or its version-2 subdirectory
//   - DATADIR,DATALOGDIR, or a directory that contains both
//   - a zoo.cfg
//   - a tar archive of one server's files, optionally compressed with gzip
//   - a single snapshot or log
func Open(ctx context.Context, name string) (*Dir, error) {
	info, err := os.Stat(name)
	if data, logs, two := strings.Cut(name, ","); two && errors.Is(err, fs.ErrNotExist) {
		return openPair(data, logs, joinInAnyOrder)
	}

	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return openDir(name)
	case !info.Mode().IsRegular():
		return nil, errtext.New(ErrBadData, "not a regular file: save the data to a file first")
	}
	return openFile(ctx, name, info.Size())
}

func openFile(ctx context.Context, name string, size int64) (*Dir, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	content := Sniff(f)
	if content == "" && IsArchive(f) {
		return openArchive(ctx, name, f, size)
	}
	if format := unsupportedArchiveFormat(f); content == "" && format != "" {
		return nil, errtext.New(ErrBadData, "the archive is packed with %s, but only .tar and .tar.gz are supported: unpack it, and specify the data directory", format)
	}

	kind, zxid := parseName(filepath.Base(name))
	files := []File{{Path: name, Zxid: zxid, Size: size}}
	switch cmp.Or(content, kind) {
	case Snapshot:
		return &Dir{snapshots: files}, nil
	case Log:
		return &Dir{logs: files}, nil
	}
	return openConfig(name)
}

func openDir(name string) (*Dir, error) {
	d, err := listDataDir(name)
	if err != nil || !d.empty() {
		return d, err
	}

	// The directory has no data files of its own, so look in its subdirectories.
	var parts []*Dir
	var denied error
	for _, dirPath := range entryPaths(name, d.dataDir) {
		switch part, err := listDataDir(dirPath); {
		case errors.Is(err, fs.ErrPermission) && filepath.Base(dirPath) != "lost+found":
			denied = err
		case err == nil && !part.empty() && !slices.ContainsFunc(parts, func(p *Dir) bool { return p.dataDir == part.dataDir }):
			parts = append(parts, part)
		}
	}

	found, err := combineServerDirs(parts, "name one")
	if denied != nil && (len(parts) == 0 || (err == nil && (len(found.logs) == 0 || len(found.snapshots) == 0))) {
		return nil, denied
	}
	if err != nil {
		return nil, err
	}

	found.inSubdir = true
	if looksLikeDataDir(name, found.dataDir) {
		found.dirServerReads = d.dataDir
	}
	return found, nil
}

// looksLikeDataDir reports whether dirPath, which has no data where a server expects it, looks like a dataDir
// rather than the parent of a dataDir. data is the subdirectory where files were found.
func looksLikeDataDir(dirPath, data string) bool {
	_, err := os.Stat(filepath.Join(dirPath, versionDir))
	renamed := filepath.Dir(data) == filepath.Clean(dirPath) && strings.HasPrefix(filepath.Base(data), versionDir)
	return err == nil || renamed || filepath.Base(dirPath) == versionDir
}

// entryPaths returns the paths of all entries in the given directories, except asideDir.
func entryPaths(dirPaths ...string) (paths []string) {
	for _, dirPath := range dirPaths {
		entries, _ := os.ReadDir(dirPath) // version-2 may not exist
		for _, e := range entries {
			if e.Name() != asideDir {
				paths = append(paths, filepath.Join(dirPath, e.Name()))
			}
		}
	}
	return paths
}

// combineServerDirs combines the directories in parts into one Dir. If they belong to several servers, it
// returns an error that includes nextStep as a hint.
func combineServerDirs(parts []*Dir, nextStep string) (*Dir, error) {
	switch {
	case len(parts) == 0:
		return nil, errtext.New(ErrBadData, "found no snapshot or log of Apache ZooKeeper, such as version-2/snapshot.0")
	case len(parts) == 1:
		return parts[0], nil
	case len(parts) == 2 && parts[0].complements(parts[1]):
		return joinInAnyOrder(parts[0], parts[1]), nil
	}
	return nil, errtext.New(ErrBadData, "found several data directories: %s, such as %s", nextStep, parts[0].dataDir)
}

func openPair(dataDir, logDir string, join func(data, logs *Dir) *Dir) (*Dir, error) {
	data, err := listDataDir(dataDir)
	if err != nil {
		return nil, err
	}

	logs, err := listDataDir(logDir)
	if err != nil {
		return nil, err
	}

	d := data
	if !sameFile(data.dataDir, logs.dataDir) && !sameFile(dataDir, logDir) {
		d = join(data, logs)
	}

	if d.empty() {
		if d, err = openDir(dataDir); err != nil {
			return nil, err
		}
		d.dirServerReads = data.dataDir
		return d, nil
	}

	d.logDirKnown = true
	return d, nil
}

// joinInAnyOrder is like joinDirs, but swaps the arguments if the user gave the log directory first.
func joinInAnyOrder(data, logs *Dir) *Dir {
	if len(data.snapshots) == 0 && len(logs.snapshots) > 0 && len(logs.logs) == 0 {
		return joinDirs(logs, data)
	}
	return joinDirs(data, logs)
}

// joinDirs combines a dataDir and a dataLogDir into one Dir.
func joinDirs(data, logs *Dir) *Dir {
	return &Dir{
		snapshots:     sortByZxid(slices.Concat(data.snapshots, logs.snapshots)),
		logs:          sortByZxid(slices.Concat(data.logs, logs.logs)),
		dataDir:       data.dataDir,
		logDir:        logs.dataDir,
		archivedFiles: data.archivedFiles,
	}
}

// listDataDir returns the data files in dirPath/version-2, falling back to dirPath itself. If there are none,
// it returns an empty Dir for the directory that a server would read.
func listDataDir(dirPath string) (*Dir, error) {
	inner := filepath.Join(dirPath, versionDir)
	outside, err := listFiles(dirPath)
	if err != nil {
		return nil, err
	}

	inside, err := listFiles(inner)
	isVersionDir, hasInner := filepath.Base(dirPath) == versionDir, err == nil

	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, err
	case isVersionDir && hasInner && outside.empty() && !inside.empty():
		inside.dirServerReads = outside.dataDir
		return inside, nil
	case isVersionDir:
		return outside, nil
	case hasInner && inside.empty() && !outside.empty():
		outside.dirServerReads = inner
		return outside, nil
	case hasInner:
		return inside, nil
	case outside.empty():
		return &Dir{dataDir: inner, logDir: inner}, nil
	}
	return outside, nil
}

func listFiles(dirPath string) (*Dir, error) {
	if info, err := os.Stat(dirPath); err == nil && !info.IsDir() { // a named pipe would block
		return nil, errtext.New(ErrBadData, "%s is not a directory", dirPath)
	}

	entries, err := os.ReadDir(dirPath)
	if err != nil {
		return nil, err
	}

	dirPath = filepath.Clean(dirPath)
	d := &Dir{dataDir: dirPath, logDir: dirPath}
	for _, e := range entries {
		kind, zxid := parseName(e.Name())
		if kind == "" {
			continue
		}

		path := filepath.Join(dirPath, e.Name())
		info, err := os.Stat(path)
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running server purged the file after ReadDir
		case err != nil:
			return nil, err
		case info.Mode().IsRegular():
			d.addFile(kind, File{Path: path, Zxid: zxid, Size: info.Size()})
		}
	}

	sortByZxid(d.snapshots)
	sortByZxid(d.logs)
	return d, nil
}

func (d *Dir) addFile(kind Kind, f File) {
	switch kind {
	case Snapshot:
		d.snapshots = append(d.snapshots, f)
	case Log:
		d.logs = append(d.logs, f)
	}
}
