package folder

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/plaintext"
)

// Znode is a znode in a folder.
type Znode struct {
	Path string // relative to the top, such as "/a/b"; "" is the top
	Data []byte
	ACL  []string // as [ops.FormatACL] writes it; nil if the folder does not say
}

// Error is a file that stands for no znode, or cannot be read.
type Error struct {
	File string // relative to the folder
	Err  error
}

func (e *Error) Error() string { return e.File + ": " + e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Folder is a folder to read.
type Folder struct {
	// Ignored, if set, is called for each file that stands for no znode, but looks as if it were meant to.
	Ignored func(file string)

	dirs *Dirs
	path string
	acls map[string][]string // the known ACLs, by path
}

// Open opens a folder.
func Open(dir string) (*Folder, error) {
	top, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	f := &Folder{dirs: &Dirs{Top: top}}
	owner, err := top.ReadFile(Owner)
	if err == nil {
		f.path = strings.TrimRight(string(owner), "\r\n")
		if err = ops.CheckPath(f.path); err != nil {
			err = &Error{Owner, err}
		}
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = f.readACLs()
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Close closes the folder.
func (f *Folder) Close() { f.dirs.Close() }

// Path returns the path of the znode that the folder was written from, or "".
func (f *Folder) Path() string { return f.path }

// aclLine is a line of the file [ACLs].
type aclLine struct {
	Path string   `json:"path"`
	ACL  []string `json:"acl"`
}

func (f *Folder) readACLs() error {
	file, err := f.dirs.Top.Open(ACLs)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return &Error{ACLs, reason(err)}
	}
	defer file.Close()
	f.acls = make(map[string][]string)
	dec := json.NewDecoder(plaintext.NewReader(file))
	for {
		var l aclLine
		if err := dec.Decode(&l); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return &Error{ACLs, fmt.Errorf("line %d is no JSON like {\"path\":\"/a\",\"acl\":[\"world:anyone:r\"]}: %w", len(f.acls)+1, err)}
		}
		f.acls[strings.TrimSuffix(l.Path, "/")] = l.ACL
	}
}

// Znodes yields the znodes of the folder, parents before children and in the order of names. An error,
// which is of the type [Error], ends it.
func (f *Folder) Znodes() iter.Seq2[Znode, error] {
	return func(yield func(Znode, error) bool) {
		f.visit(yield, entry{name: "."}, "")
	}
}

// entry is a file or directory that stands for a znode.
type entry struct {
	znode string
	name  string // relative to the folder
	file  bool
}

// visit yields a znode and those below it. It returns false after an error, or if yield has.
func (f *Folder) visit(yield func(Znode, error) bool, e entry, znode string) bool {
	stop := func(name string, err error) bool {
		yield(Znode{}, &Error{name, reason(err)})
		return false
	}
	if e.file {
		data, err := f.read(e.name)
		if err != nil {
			return stop(e.name, err)
		}
		return yield(Znode{znode, data, f.acls[znode]}, nil)
	}
	list, hasValue, err := f.list(e.name)
	if bad, ok := errors.AsType[*Error](err); ok {
		return stop(bad.File, bad.Err)
	} else if err != nil {
		return stop(e.name, err)
	}
	z := Znode{Path: znode, ACL: f.acls[znode]}
	if hasValue {
		value := path.Join(e.name, Value)
		if z.Data, err = f.read(value); err != nil {
			return stop(value, err)
		}
	}
	if !yield(z, nil) {
		return false
	}
	for _, below := range list {
		if !f.visit(yield, below, znode+"/"+below.znode) {
			return false
		}
	}
	return true
}

// list returns what a directory has, in the order of the znodes.
func (f *Folder) list(name string) (list []entry, hasValue bool, err error) {
	dir, err := f.dirs.Dir(name)
	if err != nil {
		return nil, false, err
	}
	open, err := dir.Open(".")
	if err != nil {
		return nil, false, err
	}
	files, err := open.ReadDir(-1)
	if err = errors.Join(err, open.Close()); err != nil {
		return nil, false, err
	}
	for _, file := range files {
		e := entry{name: path.Join(name, file.Name()), file: file.Type().IsRegular()}
		switch {
		case file.Name() == Value:
			hasValue = true
			continue
		case strings.HasPrefix(file.Name(), "."):
			f.ignore(e.name)
			continue
		case file.Type()&fs.ModeSymlink != 0:
			return nil, false, &Error{e.name, errors.New("a symbolic link stands for no znode: put a copy of the file there")}
		case !e.file && !file.IsDir():
			return nil, false, &Error{e.name, errors.New("it is neither a file nor a directory")}
		}
		if e.znode, err = znodeOf(file.Name()); err != nil {
			return nil, false, &Error{e.name, fmt.Errorf("ZooKeeper takes no znode of this name: %w", err)}
		}
		list = append(list, e)
	}
	slices.SortFunc(list, func(a, b entry) int {
		return cmp.Or(strings.Compare(a.znode, b.znode), strings.Compare(a.name, b.name))
	})
	for i := 1; i < len(list); i++ {
		if list[i].znode == list[i-1].znode {
			return nil, false, &Error{list[i].name, fmt.Errorf("%s stands for the same znode", list[i-1].name)}
		}
	}
	return list, hasValue, nil
}

// ignore reports a file, unless it belongs to git, to the system or to this program.
func (f *Folder) ignore(name string) {
	base := path.Base(name)
	if f.Ignored != nil && !strings.HasPrefix(base, ".git") && !strings.HasPrefix(base, ".zooctl-") && base != ".DS_Store" {
		f.Ignored(name)
	}
}

// read returns the content of a file, which may have been replaced since it was listed.
func (f *Folder) read(name string) ([]byte, error) {
	dir, base, err := f.dirs.Parent(name)
	if err != nil {
		return nil, err
	}
	info, err := dir.Lstat(base)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("it is no file")
	case info.Size() > ops.MaxRequest:
		return nil, fmt.Errorf("%w: it has %d bytes, and a request has %d", ops.ErrTooLarge, info.Size(), ops.MaxRequest)
	}
	return dir.ReadFile(base)
}

// reason returns the system's reason for a failure without the name of the file.
func reason(err error) error {
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		return bad.Err
	}
	return err
}
