package hints

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// commandPrefix marks a command at the start of a hint or after a colon, so prose must not begin with it.
const commandPrefix = "zooctl "

// commandsWithoutEnsemble are the commands that need no ensemble, or take its name as an argument.
var commandsWithoutEnsemble = []string{"cluster", "context", "demo", "disk", "exit", "help", "jobs", "kill", "server"}

// WithTargetFlags adds flags such as --context prod to each zooctl command in a hint that connects to an
// ensemble. Otherwise the command would use the user's default ensemble. Commands that already start with a
// flag are unchanged.
func WithTargetFlags(text string, flags []string) string {
	if len(flags) == 0 {
		return text
	}
	if line, isLine := strings.CutPrefix(text, commandPrefix); isLine {
		return commandPrefix + prependFlags(line, shellWords(flags, shellquote.Word))
	}
	pieces := strings.Split(text, "'"+commandPrefix)
	for i := 1; i < len(pieces); i++ {
		pieces[i] = prependFlags(pieces[i], shellWords(flags, shellquote.InHint))
	}
	return strings.Join(pieces, "'"+commandPrefix)
}

func prependFlags(line, flags string) string {
	name := line[:strings.IndexAny(line+" ", " '")]
	if strings.HasPrefix(name, "-") || slices.Contains(commandsWithoutEnsemble, name) {
		return line
	}
	return flags + " " + line
}

// endOfCommand returns the offset after the quoted command that begins at start, or start if the quote is not closed.
func endOfCommand(text string, start int) int {
	for i := start + 1; i < len(text); i++ {
		opensValue := strings.ContainsRune(" :@", rune(text[i-1])) || strings.HasSuffix(text[:i], `'\'`)
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"', c == '\'' && opensValue:
			i += 1 + strings.IndexByte(text[i+1:], c)
		case c == '\'':
			return i + 1
		}
	}
	return start
}

// ForShell adapts a hint for zooctl's interactive shell by removing "zooctl " from its commands. A command
// that opens a shell keeps the prefix, because it is meant for another terminal.
func ForShell(text string) string {
	if line, isLine := strings.CutPrefix(text, commandPrefix); isLine && !opensShell(line) {
		return line
	}
	pieces := strings.Split(text, "'"+commandPrefix)
	for i := 1; i < len(pieces); i++ {
		if opensShell(pieces[i]) {
			pieces[i] = commandPrefix + pieces[i]
		}
	}
	return strings.Join(pieces, "'")
}

func opensShell(line string) bool {
	command, _, _ := strings.Cut(line, "'")
	words := strings.Fields(command)
	return len(words) > 0 && (words[0] == "shell" || words[0] == "demo" || (words[0][0] == '-' && words[len(words)-1] == "shell"))
}
