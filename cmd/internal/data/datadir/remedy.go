package datadir

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

const (
	moveFiles      hints.Hint = "`mkdir -p {folder} && mv -n {files} {folder}/`"
	renameFile     hints.Hint = "`mv -n {file} {to}`"
	keepEndOfLog   hints.Hint = "`mkdir -p {folder} && mv -n {log} {folder}/ && (head -c {header} {old} && tail -c +{start} {old}) > {new}`"
	unpackLog      hints.Hint = "`gunzip {log}`"
	giveToUser     hints.Hint = "`chown -R {user} {folder}`"
	writeNumber    hints.Hint = "`echo {number} > {file}`"
	cutLog         hints.Hint = "cut the file with `truncate -s {size} {log}` and move the later logs away"
	compareReplica hints.Hint = "`zooctl diff disk:{dir} disk:OTHER` compares the tree with that of another server"
	compareIgnored hints.Hint = "`zooctl diff disk:{used} disk:{ignored}` shows what they have; to use them, move the files of {used} aside, and put these in their place"
	listIgnored    hints.Hint = "keep them: they do not continue the server's logs, and have no snapshot. `zooctl disk log {log}` lists the newest"
	raiseBuffer    hints.Hint = "start the server with the JVM flag -Djute.maxbuffer={bytes}, which a zoo.cfg cannot set; nothing is lost. If it has such a flag, give check the same --maxbuffer"
)

// remedy is the suggested fix for a finding.
type remedy struct {
	text    string
	command string // sh command that applies the fix; set only if it loses no data
}

func textRemedy(format string, args ...any) remedy { return remedy{text: fmt.Sprintf(format, args...)} }

const resyncFromLeaderHint = "in an ensemble with a healthy quorum, move this server's version-2 away, and it copies the leader's tree"

// compareWithReplica returns a hint to verify the tree by comparing it with another server's.
func (c *checker) compareWithReplica() string {
	return compareReplica.With(strings.Join(slices.Compact([]string{c.dataDir, c.logDir}), ","))
}

// asideDir is the sibling of versionDir into which suggested commands move unwanted files.
const asideDir = "set-aside"

// stripVersionDir removes a trailing version-2 element, giving the dataDir or dataLogDir as configured.
func stripVersionDir(dirPath string) string {
	if filepath.Base(dirPath) == versionDir {
		return filepath.Dir(dirPath)
	}
	return dirPath
}

func asidePath(file string) string {
	return filepath.Join(stripVersionDir(filepath.Dir(file)), asideDir, filepath.Base(file))
}

// shellPath quotes a path for sh, in a form that cannot be mistaken for a flag.
func shellPath(name string) string {
	return shellquote.Word(hints.File(name))
}

// moveCommand returns a command that moves files into a directory without overwriting. words must already be
// quoted for sh.
func moveCommand(dirPath string, words ...string) string {
	return moveFiles.Line(hints.File(dirPath), hints.Quoted(strings.Join(words, " ")))
}

func moveAsideRemedy(file, reason string) remedy {
	return remedy{"move the file out of " + versionDir + reason, moveCommand(filepath.Dir(asidePath(file)), shellPath(file))}
}

func renameRemedy(file, to, text string) remedy {
	return remedy{text, renameFile.Line(hints.File(file), hints.File(to))}
}

// dropLogPrefix returns a remedy that replaces t's log with a copy that begins at t.
func dropLogPrefix(t *txn) remedy {
	old := hints.File(asidePath(t.file))
	log := filepath.Join(filepath.Dir(t.file), fmt.Sprintf("log.%x", t.zxid))
	return remedy{
		fmt.Sprintf("replace the log by its part from %#x on; nothing is lost, since the snapshot has the changes before", t.zxid),
		keepEndOfLog.Line(hints.File(filepath.Dir(old)), hints.File(t.file), headerBytes, old, t.offset+1, hints.File(log)),
	}
}

func gunzipRemedy(log string) remedy {
	r := remedy{text: "unpack the file with gunzip; nothing is lost"}
	if strings.HasSuffix(log, gzipSuffix) {
		r.command = unpackLog.Line(hints.File(log))
	}
	return r
}
