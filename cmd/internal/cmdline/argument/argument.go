// Package argument is the grammar of arguments that name znodes and files: /PATH, CONTEXT:/PATH, HOST:PORT/PATH,
// @FILE and disk:DIR. It refuses what looks like a form that an argument does not take.
package argument

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

const (
	listContexts hints.Hint = "`zooctl context ls` lists the contexts"
	copyInstead  hints.Hint = "`zooctl cp FROM TO` copies between ensembles and files"
)

// Reader reads the arguments of one line.
type Reader struct {
	Getenv    func(string) string
	Dir       string // where relative paths start
	AfterCd   bool   // a line has changed Dir
	AtPrompt  bool   // a user has typed the line
	OnlyReads bool   // the line changes nothing
	KeepSlash bool   // a final slash has a meaning, as for a sequential znode
}

var otherEnsemble = lazyregexp.New(`^(:|[^/@][^/]*:(?:\d{3,5})?)(/.*)$`)

// CutEnsemble splits CONTEXT:/PATH, HOST:PORT/PATH or :/PATH before the path.
func CutEnsemble(arg string) (prefix, path string, found bool) {
	if !strings.Contains(arg, ":") { // most lines need not compile the expression
		return "", arg, false
	}
	if m := otherEnsemble().FindStringSubmatch(arg); m != nil {
		return m[1], m[2], true
	}
	return "", arg, false
}

// Absolute returns the znode that arg names. A relative path starts at dir, and may contain "." and "..". An
// absolute path is not cleaned: "rm -r /app/$NAME" with an empty NAME must not become "rm -r /app".
func Absolute(dir, arg string) string {
	if strings.HasPrefix(arg, "/") || arg == "" {
		return arg
	}
	for part := range strings.SplitSeq(arg, "/") {
		switch part {
		case ".":
		case "..":
			dir = path.Dir(dir)
		default:
			dir = strings.TrimSuffix(dir, "/") + "/" + part
		}
	}
	return dir
}

// Znode returns the path in arg, and the context before it if there is one.
//
// HOST:PORT/PATH is a relative path here. Registries name znodes so, and a name must not lead a command out of a
// read-only context, or its credentials to another host.
func (r Reader) Znode(arg string) (string, target.Ensemble, error) {
	prefix, path, _ := CutEnsemble(arg)
	name, named := strings.CutSuffix(prefix, ":")
	if _, _, onDisk := r.Disk(arg); onDisk || !named {
		return r.withoutFinalSlash(arg), target.Ensemble{}, r.checkRelative(arg)
	}
	err := config.ErrNoContext
	if name != "" {
		_, err = (&target.Resolver{Getenv: r.Getenv}).NamedEnsemble(name)
	}
	switch {
	case err == nil:
		return r.withoutFinalSlash(path), target.Ensemble{Context: name}, nil
	case r.OnlyReads && (name == "" || !r.mayBeContext(name)): // a mistyped context does no harm
		return r.withoutFinalSlash(arg), target.Ensemble{}, nil
	case name == "":
		return "", target.Ensemble{}, refuse(arg, "the name of a context is missing", "")
	}
	return "", target.Ensemble{}, &failure.Failure{Op: "context", Path: name, Err: err, Hint: listContexts.With() + "; " + asZnode(arg)}
}

// checkRelative refuses a relative path that is surely meant as another form.
func (r Reader) checkRelative(arg string) error {
	dirs, _, onDisk := r.Disk(arg)
	dir, _, _ := strings.Cut(dirs, ",")
	name, endsWithColon := strings.CutSuffix(arg, ":")
	file, marked := strings.CutPrefix(arg, "@")
	switch {
	case onDisk && !r.OnlyReads && (isSpelledAsFile(arg[len(diskPrefix):]) || (arg != diskPrefix && exists(dir))):
		return refuse(arg, "this command cannot work on a data directory", "") // a read fails with DiskHint instead
	case marked && isSpelledAsFile(file) && exists(userdir.Expand(r.Getenv, file)):
		return refuse(arg, "that is a local file, and a znode belongs here", "")
	case endsWithColon && name != "" && !strings.Contains(name, "/") && r.isContext(name):
		return refuse(arg, "the path after a context begins with /", "type "+name+":/; ")
	}
	return nil
}

// isSpelledAsFile reports whether name begins with /, ./, ../ or ~/, or on Windows with a drive.
func isSpelledAsFile(name string) bool {
	if filepath.IsAbs(name) {
		return true
	}
	first, _, found := strings.Cut(filepath.ToSlash(name), "/")
	return found && slices.Contains([]string{"", ".", "..", "~"}, first)
}

func refuse(arg, reason, advice string) error {
	return &failure.UsageError{Reason: arg + ": " + reason, Hint: advice + asZnode(arg)}
}

func asZnode(arg string) string { return "./" + arg + " is the znode of that name" }

// File returns the local file that FILE or @FILE names. In a script, a file whose name begins with "@" goes first.
func (r Reader) File(arg string) (string, error) {
	if prefix, _, found := CutEnsemble(arg); found && !exists(prefix) && r.isContext(strings.TrimSuffix(prefix, ":")) {
		return "", &failure.UsageError{
			Reason: arg + ": that is a znode of a context, and a local file belongs here", Hint: copyInstead.With(),
		}
	}
	if name, marked := strings.CutPrefix(arg, "@"); marked && name != "" && name != "-" && (r.AtPrompt || !exists(arg)) {
		arg = name
	}
	return userdir.Expand(r.Getenv, arg), nil
}

// Source is [Reader.Location] for an argument that is a local file unless it names an ensemble.
func (r Reader) Source(arg string) string {
	if r.AtPrompt {
		arg = strings.TrimPrefix(arg, "@")
	}
	return userdir.ExpandReference(r.Getenv, userdir.Expand(r.Getenv, arg))
}

// Location decides whether a relative name is a znode or a local folder.
func (r Reader) Location(arg string) (string, error) {
	if _, _, ok := r.Disk(arg); ok {
		return arg, nil
	}
	if prefix, path, found := CutEnsemble(arg); found {
		return prefix + r.withoutFinalSlash(path), nil
	}
	if name, ok := strings.CutSuffix(arg, ":"); ok && name != "" && !strings.ContainsAny(name, "/@") && (r.isContext(name) || (!r.AtPrompt && !exists(arg))) {
		return "", &failure.UsageError{Reason: arg + ": the path after a context is missing", Hint: "type " + arg + "/PATH; @" + arg + "/ is the local folder of that name"}
	}
	switch local := userdir.Expand(r.Getenv, arg); {
	case arg == "" || arg == "-":
		return arg, nil
	case arg[0] == '@':
		return userdir.ExpandReference(r.Getenv, arg), nil
	case local != arg:
		return "@" + local, nil
	case arg[0] == '/' || r.AtPrompt:
		return Absolute(r.Dir, r.withoutFinalSlash(arg)), nil
	case r.AfterCd:
		name := strings.TrimSuffix(arg, "/")
		return "", &failure.UsageError{Reason: fmt.Sprintf(
			"after cd, %s has two meanings: type %s for the znode, or @%s for a local file (@%s/ for a folder)", arg, Absolute(r.Dir, name), name, name)}
	}
	return arg, nil
}

// withoutFinalSlash removes the slash that Tab adds after a parent. A script that writes keeps it,
// and is refused: "rm -r /app/$NAME" with an empty NAME must not delete /app.
func (r Reader) withoutFinalSlash(path string) string {
	trimmed := strings.TrimSuffix(path, "/")
	if trimmed == "" || strings.HasSuffix(trimmed, "/") || r.KeepSlash || (!r.AtPrompt && !r.OnlyReads) {
		return path
	}
	return trimmed
}

func (r Reader) isContext(name string) bool {
	_, err := config.Find(r.Getenv).Context(name)
	return err == nil
}

// mayBeContext is also true if the file of contexts is unreadable, so that the user learns of that.
func (r Reader) mayBeContext(name string) bool {
	_, err := config.Find(r.Getenv).Context(name)
	return !errors.Is(err, config.ErrNoContext)
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}
