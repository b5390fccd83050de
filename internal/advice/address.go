package advice

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/shellquote"
)

const program = "zooctl "

// withoutEnsemble are the commands that need no ensemble, or take its name as an argument.
var withoutEnsemble = []string{"cluster", "context", "demo", "disk", "exit", "help", "jobs", "kill", "server"}

// Address adds flags, such as --context prod, to each command in the text of a hint that works on an ensemble.
// Otherwise the command would go to the user's default ensemble. A command that begins with flags of its own stays.
func Address(text string, flags []string) string {
	if len(flags) == 0 {
		return text
	}
	if line, isLine := strings.CutPrefix(text, program); isLine {
		return program + addressed(line, asWords(flags, shellquote.Word))
	}
	pieces := strings.Split(text, "'"+program)
	for i := 1; i < len(pieces); i++ {
		pieces[i] = addressed(pieces[i], asWords(flags, shellquote.InHint))
	}
	return strings.Join(pieces, "'"+program)
}

func addressed(line, flags string) string {
	name := line[:strings.IndexAny(line+" ", " '")]
	if strings.HasPrefix(name, "-") || slices.Contains(withoutEnsemble, name) {
		return line
	}
	return flags + " " + line
}

// CutCommand slices text around its first command of zooctl, which keeps its quotes. Who wraps text must not break
// a command, since sh would run the first line of it alone.
func CutCommand(text string) (before, command, after string) {
	start := strings.Index(text, "'"+program)
	if start < 0 {
		return text, "", ""
	}
	for i := start + 1; i < len(text); i++ {
		opensValue := strings.ContainsRune(" :@", rune(text[i-1])) || strings.HasSuffix(text[:i], `'\'`)
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"', c == '\'' && opensValue:
			i += 1 + strings.IndexByte(text[i+1:], c)
		case c == '\'':
			return text[:start], text[start : i+1], text[i+1:]
		}
	}
	return text, "", ""
}
