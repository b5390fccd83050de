package znode

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/lazyregexp"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/folder"
)

// sidesHelp ends the help of commands whose arguments are sides.
const sidesHelp = `

A side is a znode with all below it, as /PATH or, in another ensemble, as CONTEXT:/PATH or
HOST:PORT/PATH; an exported file, as @FILE; or a folder, by its name. An absolute name of a
folder has an "@", too, and a "/" at its end.`

// side is an argument of diff, cp or mv: a subtree of an ensemble, or else a file or folder.
type side struct {
	app   *cli.App // of the ensemble, if it is a subtree
	znode bool
	at    bool   // the argument begins with "@"
	path  string // of the znode, or the name of the file or folder
}

// serversSide matches HOST:PORT/path. Two digits are the time in a folder's name, as in saved-10:30/.
var serversSide = lazyregexp.New(`^([^/]+:\d{3,5})(/.*)$`)

func parseSide(a *cli.App, arg string) side {
	if name, ok := strings.CutPrefix(arg, "@"); ok {
		return side{app: a, at: true, path: name}
	}
	if strings.HasPrefix(arg, "/") || strings.HasPrefix(arg, ":/") {
		return side{app: a, znode: true, path: strings.TrimPrefix(arg, ":")}
	}
	if m := serversSide().FindStringSubmatch(arg); m != nil && !isFolder(m[1]) {
		other := *a
		other.Line.Ensemble = cli.Ensemble{Servers: m[1]}
		other.Line.Target = nil
		return side{app: &other, znode: true, path: m[2]}
	}
	if name, path, ok := strings.Cut(arg, ":/"); ok && name != "" {
		return side{app: a.InContext(name), znode: true, path: "/" + path}
	}
	return side{app: a, path: arg}
}

func isFolder(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// open returns the tree of a side and a function that closes it. A folder without a recorded path takes that
// of the other side.
func (s side) open(ctx context.Context, cmd *cobra.Command, other side) (backup.Tree, func(), error) {
	if !s.znode {
		root := "/"
		if other.znode {
			root = other.path
		}
		return openTree(other.app, cmd, s.path, root) // the other ensemble limits the values
	}
	conn, err := s.app.Conn(ctx)
	return &backup.Subtree{Conn: conn, Path: s.path}, func() {}, err
}

// openTree opens an exported file, stdin for "-", or a folder.
func openTree(a *cli.App, cmd *cobra.Command, name, root string) (backup.Tree, func(), error) {
	explain := func(err error) error { return treeFailure(cmd, name, err) }
	maxValue := a.MaxValue(cmd.Context())
	if isFolder(name) {
		f, err := folder.Open(name)
		if err != nil {
			return nil, nil, explain(err)
		}
		f.MaxValue = maxValue
		f.Ignored = noticeOnce(a, name, `is left out: a name that begins with a dot stands for no znode; with "%2E" instead of the dot it does`)
		f.Leftover = noticeOnce(a, name, "looks like an editor's backup, and counts as a znode: delete the file if it is none")
		t := backup.OpenFolder(f, root)
		t.Explain = explain
		return t, f.Close, nil
	}
	file, err := importedFile(a, name)
	if err != nil {
		return nil, nil, &cli.Failure{Op: cli.CommandName(cmd), Err: err}
	}
	t, err := backup.OpenFileLimit(file, maxValue)
	if err != nil {
		_ = file.Close() // it was only read
		return nil, nil, explain(err)
	}
	t.Explain = explain
	return t, func() { _ = file.Close() }, nil
}

// noticeOnce returns a function that points out files of a folder. A plan reads the folder several times.
func noticeOnce(a *cli.App, dir, text string) func(file string) {
	said := make(map[string]bool)
	return func(file string) {
		if !said[file] {
			said[file] = true
			a.Notice(strings.TrimSuffix(dir, "/") + "/" + file + " " + text)
		}
	}
}

// treeFailure adds the name of a file or folder to what is wrong in it.
func treeFailure(cmd *cobra.Command, name string, err error) error {
	if bad, ok := errors.AsType[*folder.Error](err); ok && !errors.Is(err, backup.ErrFormat) {
		err = &backup.Error{Where: bad.File, Text: bad.Err.Error(), Err: bad}
	}
	if !errors.Is(err, backup.ErrFormat) {
		return err
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err}
}
