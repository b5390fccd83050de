package folder

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"
)

// maxOpenDirs limits the number of directory handles that a Dirs keeps open.
const maxOpenDirs = 64

// Dirs opens directories below Top. It caches the handles of the most recently used directory and its
// ancestors, so that deep paths are not resolved from Top each time. It does not follow symbolic links.
type Dirs struct {
	Top *os.Root

	open []openDir // stack of open directories, each a child of the previous
}

type openDir struct {
	name string
	*os.Root
}

// Parent opens the directory that contains name, and also returns the base name.
func (d *Dirs) Parent(name string) (*os.Root, string, error) {
	dir, err := d.Dir(path.Dir(name))
	return dir, path.Base(name), err
}

// Dir opens a directory relative to Top; "." is Top itself. The result is valid only until the next call.
func (d *Dirs) Dir(name string) (*os.Root, error) {
	for len(d.open) > 0 {
		last := d.open[len(d.open)-1]
		if name == last.name {
			return last.Root, nil
		}
		if strings.HasPrefix(name, last.name+"/") {
			break
		}
		d.pop()
	}

	if name == "." {
		return d.Top, nil
	}

	from, rest := d.Top, name
	if n := len(d.open); n > 0 {
		from, rest = d.open[n-1].Root, name[len(d.open[n-1].name)+1:]
	}
	for at := len(name) - len(rest); rest != ""; {
		part, more, _ := strings.Cut(rest, "/")
		if info, err := from.Lstat(part); err != nil {
			return nil, err
		} else if !info.IsDir() { // a symbolic link is not followed
			return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.ENOTDIR}
		}
		next, err := from.OpenRoot(part)
		if err != nil {
			return nil, err
		}

		at += len(part)
		d.open = append(d.open, openDir{name[:at], next})
		if len(d.open) > maxOpenDirs {
			_ = d.open[0].Close() // a directory handle has nothing to flush
			d.open = d.open[1:]
		}

		at++ // skip the slash
		from, rest = next, more
	}
	return from, nil
}

func (d *Dirs) pop() {
	last := len(d.open) - 1
	_ = d.open[last].Close()
	d.open = d.open[:last]
}

// Close closes all open directories, including Top.
func (d *Dirs) Close() {
	for len(d.open) > 0 {
		d.pop()
	}
	_ = d.Top.Close()
}
