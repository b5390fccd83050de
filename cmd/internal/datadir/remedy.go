package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/internal/shellquote"
)

// remedy is what to do about a finding.
type remedy struct {
	text    string
	command string // does it in sh; only for a step that loses nothing
}

func advise(format string, args ...any) remedy { return remedy{text: fmt.Sprintf(format, args...)} }

const resync = "in an ensemble with a healthy quorum, move this server's version-2 away, and it copies the leader's tree"

// asideDir is the folder beside versionDir to which remedies move files.
const asideDir = "set-aside"

// serverFolder returns the dataDir or dataLogDir that has the files of a folder.
func serverFolder(folder string) string {
	if filepath.Base(folder) == versionDir {
		return filepath.Dir(folder)
	}
	return folder
}

func asidePath(file string) string {
	return filepath.Join(serverFolder(filepath.Dir(file)), asideDir, filepath.Base(file))
}

// shellPath returns a name that no program takes for a flag.
func shellPath(name string) string {
	if strings.HasPrefix(name, "-") {
		name = "./" + name
	}
	return shellquote.Word(name)
}

// moveInto returns a command that moves files, given as words of sh, and replaces none.
func moveInto(folder string, words ...string) string {
	return fmt.Sprintf("mkdir -p %s && mv -n %s %[1]s/", shellPath(folder), strings.Join(words, " "))
}

func moveAside(file, reason string) remedy {
	return remedy{"move the file out of " + versionDir + reason, moveInto(filepath.Dir(asidePath(file)), shellPath(file))}
}

func rename(file, to, text string) remedy {
	return remedy{text, fmt.Sprintf("mv -n %s %s", shellPath(file), shellPath(to))}
}

// dropStart replaces a log by one that begins with the record t.
func dropStart(t *txn) remedy {
	old := shellPath(asidePath(t.file))
	log := filepath.Join(filepath.Dir(t.file), fmt.Sprintf("log.%x", t.zxid))
	return remedy{
		fmt.Sprintf("replace the log by its part from %#x on; nothing is lost, since the snapshot has the changes before", t.zxid),
		fmt.Sprintf("%s && { head -c %d %s && tail -c +%d %[3]s; } > %[5]s", moveAside(t.file, "").command, headerBytes, old, t.offset+1, shellPath(log)),
	}
}

// reasonOf returns the text of an error without the name of its file.
func reasonOf(err error) string {
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		return bad.Err.Error()
	}
	return err.Error()
}

func unzip(log string) remedy {
	r := remedy{text: "unpack the file with gunzip; nothing is lost"}
	if strings.HasSuffix(log, gzipSuffix) {
		r.command = "gunzip " + shellPath(log)
	}
	return r
}
