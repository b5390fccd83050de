package repl

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/shell"
)

const chooseRemoval hints.Hint = "{name} would change local files that are named like the znodes; write {znodes} with absolute paths for znodes, or {files} for local files"

const removal = `(?:sudo\s+)?(rm|rmdir|mv)`

// These patterns recognize common slips. They are not a parser for sh.
var (
	// listing matches a command that prints znode names, up to the point where it passes them on.
	listing = lazyregexp.New(`\bzooctl(?:\s+(?:time|-\S+(?:\s+\S+)?))*?\s+(?:ls2?|list|find|grep|tree|du)\b[^;&>]*?(?:[|)\x60]|\s(?:--|-exec)\s)`)
	// removalByXargs matches a removal that xargs runs. The second group matches an operand such as "{}.json", which
	// names a file. The third group matches any other first operand with a placeholder.
	removalByXargs = lazyregexp.New(`\b(?:xargs|parallel)(?:\s+(?:-[dEIjJLnPs]\s+\S+|-\S+|\d+))*\s+` + removal + `(?:(?:\s+-\S+)*\s+(?:(\S*(?:\{\}|%)\.\w)|(\S*(?:\{\}|%)))|[\s'";|]|$)`)
	// removalWithOperand matches a removal and its first operand.
	removalWithOperand = lazyregexp.New(`(?:^|[;&(]|\b(?:do|then|else)\s|sh\s+-\w*c\s+['"]?)\s*` + removal + `(?:\s+-\S+)*\s+([^\s;&]+)`)
	// reference matches a placeholder, a parameter or a named variable. With an extension, it names a file instead.
	reference = lazyregexp.New(`(?:\{\}|%|\$\{?(?:[\d@*]|(\w+))\}?)"?(?:$|[^\w.}"])`)
	// relativeDirectory matches the last directory name before the placeholder or variable of a relative path.
	relativeDirectory = lazyregexp.New(`^["']?(?:[\w.~-]+/)*(\w[\w.-]*)/"?[{%$]`)
	// binding matches the variables that a loop or an assignment fills from a listing.
	binding = lazyregexp.New(`\bfor\s+(\w+)|\bread\s([-\w ]+)|(\w+)="?(?:\$\(|\x60)\s*zooctl\b`)
	// filtersOnly matches the rest of a pipeline of common filters. Later commands do not receive its input.
	filtersOnly = lazyregexp.New(`^(?:\|\s*(?:awk|cat|cut|grep|head|jq|sed|sort|tail|tee|tr|uniq|wc)\b(?:'[^']*'|"[^"]*"|[^|;&()\x60'"])*)+(?:;|&&)`)
)

// checkLocalRemoval rejects a command that passes znode names to the system's rm, rmdir or mv, as in
// "ls | xargs rm". At the prompt these names usually mean zooctl's commands, and undo cannot restore a file.
func checkLocalRemoval(words []string, systemCommand, currentZnode string) error {
	// A line that starts with "!" has no words. The user has asked for sh, and for its commands.
	if len(words) == 0 {
		return nil
	}

	text := asShText(words) + systemCommand
	for _, at := range listing().FindAllStringIndex(text, -1) {
		if filtersOnly().MatchString(text[at[1]-1:]) {
			continue
		}

		m := removalAfter(text, at[1], currentZnode)
		if m != nil {
			name := m[1]
			own := "zooctl " + strings.TrimSuffix(name, "dir")
			return &shell.SyntaxError{Reason: chooseRemoval.With(name, own, "/bin/"+name)}
		}
	}
	return nil
}

// removalAfter returns the submatches of a removal that receives the names of the listing that ends at offset end.
// It returns nil for other removals, such as that of a temporary file.
func removalAfter(text string, end int, currentZnode string) []string {
	variables := []string{"ZOOCTL_PATH", "REPLY"}
	for _, m := range binding().FindAllStringSubmatch(text, -1) {
		variables = append(variables, strings.Fields(strings.Join(m[1:], " "))...)
	}

	holdsName := func(m []string) bool { return m[1] == "" || slices.Contains(variables, m[1]) }
	// Assume that "cache/$name" is a local path, unless "cache" appears in the listing command or in the current
	// znode's path. An absolute path is ambiguous, because containers often have directories such as /config.
	isLocal := func(operand string) bool {
		dir := relativeDirectory().FindStringSubmatch(operand)
		return dir != nil && !strings.Contains(text[:end]+currentZnode, dir[1])
	}

	for _, m := range removalWithOperand().FindAllStringSubmatch(text[end:], -1) {
		if isLocal(m[2]) {
			continue
		}
		if strings.Contains(m[2], "$(cat)") || slices.ContainsFunc(reference().FindAllStringSubmatch(m[2], -1), holdsName) {
			return m
		}
	}

	if m := removalByXargs().FindStringSubmatch(text[end:]); m != nil && m[2] == "" && !isLocal(m[3]) {
		return m
	}
	return nil
}

// asShText returns the start of an sh pipeline that runs words with zooctl. It omits the values and patterns that
// could be mistaken for sh syntax.
func asShText(words []string) string {
	kept, inChild := []string{"zooctl"}, false
	for _, word := range words {
		inChild = inChild || word == "--" || word == "-exec"
		if inChild || !strings.ContainsAny(word, " \t\n|;&>)`") {
			kept = append(kept, word)
		}
	}
	return strings.Join(kept, " ") + " | "
}
