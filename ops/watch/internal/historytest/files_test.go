package historytest

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// files maps the names below a mirror's directory to their contents.
type files map[string]string

// directory stands for the content of a directory.
const directory = "/"

func readFiles(dir string) (files, error) {
	all := files{}
	top := os.DirFS(dir)
	err := fs.WalkDir(top, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case e.IsDir():
			all[name] = directory
			return nil
		}

		content, err := fs.ReadFile(top, name)
		all[name] = string(content)
		return err
	})
	return all, err
}

// filesOf returns the files that represent t.
func filesOf(t tree) files {
	all := files{}
	for znode, n := range t {
		if recipelayout.IsPlaceholder(znode) {
			continue
		}

		name := fileName(znode)
		if znode != root && t.countChildren(znode) == 0 {
			all[name] = string(n.data)
			continue
		}

		if znode != root {
			all[name] = directory
		}
		if len(n.data) > 0 {
			all[path.Join(name, folder.Value)] = string(n.data)
		}
	}
	return all
}

func fileName(znode string) string { return folder.Name(strings.TrimPrefix(znode, root)) }

// ofZnodes returns the files without the mirror's metadata.
func (f files) ofZnodes() files {
	rest := maps.Clone(f)
	maps.DeleteFunc(rest, func(name, _ string) bool { return folder.IsRecord(name) })
	return rest
}

// countZnodes returns the number of znodes below the root. f must not contain metadata.
func (f files) countZnodes() (n int) {
	for name := range f {
		if path.Base(name) != folder.Value {
			n++
		}
	}
	return n
}

// manifestHas reports whether the manifest's last line about entry adds it.
func (f files) manifestHas(entry string) bool {
	log := "\n" + f[folder.Written]
	return strings.LastIndex(log, "\n+"+entry+"\n") > strings.LastIndex(log, "\n-"+entry+"\n")
}
