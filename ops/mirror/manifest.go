package mirror

import (
	"bufio"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/internal/filetree"
)

// manifest is the set of files that the mirror has written. It is stored as an append-only log of "+name" and
// "-name" lines. A name is logged before its file is created.
type manifest struct {
	root  *os.Root
	names map[string]bool
	file  *os.File
	lines int // number of lines in the log

	filesChanged bool // a file was added or removed since the Pzxid was recorded
}

// openManifest reads a directory's manifest. If there is none, it returns an empty manifest and false.
// Changes stay in memory until the first call to compact.
func openManifest(root *os.Root) (l *manifest, hasManifest bool, err error) {
	l = &manifest{root: root, names: make(map[string]bool)}
	f, err := root.Open(folder.Written)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, false, err
	default:
		defer f.Close()
		hasManifest = true
		r := bufio.NewReader(f)
		for {
			line, err := r.ReadString('\n')
			if err != nil {
				break // a line without a newline is incomplete
			}
			l.lines++
			if name, ok := strings.CutPrefix(line[:len(line)-1], "+"); ok {
				l.names[name] = true
			} else {
				delete(l.names, strings.TrimPrefix(line[:len(line)-1], "-"))
			}
		}
	}
	return l, hasManifest, nil
}

func (l *manifest) has(name string) bool { return l.names[name] }

func (l *manifest) add(name string) error {
	if l.names[name] {
		return nil
	}
	l.names[name] = true
	return l.append("+" + name)
}

func (l *manifest) remove(name string) error {
	if !l.names[name] {
		return nil
	}
	delete(l.names, name)
	return l.append("-" + name)
}

func (l *manifest) append(line string) error {
	l.filesChanged = l.filesChanged || !strings.HasPrefix(line[1:], "/")
	if l.file == nil {
		return nil
	}
	if l.lines > 1000+2*len(l.names) {
		return l.compact()
	}
	l.lines++
	_, err := l.file.WriteString(line + "\n")
	return err
}

// compact rewrites the log with one line per name, and opens it for appending.
func (l *manifest) compact() error {
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(l.names)) { // sorted, so that an unchanged mirror keeps the same file
		text = append(text, "+"+name+"\n"...)
	}
	l.close() // Windows cannot replace an open file
	if err := atomicfile.WriteUnsynced(l.root, folder.Written, filetree.TempFileName, text); err != nil {
		return err
	}
	f, err := l.root.OpenFile(folder.Written, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	l.file, l.lines = f, len(l.names)
	return nil
}

func (l *manifest) close() {
	if l != nil && l.file != nil {
		_ = l.file.Close() // writes are unbuffered, so there is nothing to flush
	}
}
