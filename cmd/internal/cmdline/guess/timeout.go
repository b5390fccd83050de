package guess

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
)

func hasWaitFlag(cmd *cobra.Command) bool {
	flag := token.FlagsOf(cmd)("-w")
	return flag != nil && flag.Name == "wait"
}

// timeoutAsWait replaces --timeout with -w in a guessed line, because that is what --timeout means in tools such
// as kubectl and flock. It does not change a line that already says how long to wait.
func timeoutAsWait(line token.Line) token.Line {
	cmd, tokens := line.Command, slices.Clone(line.Tokens)
	if !hasWaitFlag(cmd) || !hasFlag(tokens, "timeout") || hasFlag(tokens, "wait") || hasFlag(tokens, "try") {
		return line
	}

	// A push rarely waits for room, and scripts rely on --timeout to limit the write, which -w does not.
	if fullName(cmd) == "queue push" {
		return line
	}

	for i, t := range tokens {
		if t.Is("timeout") && t.HasValue {
			tokens[i].Name, tokens[i].Word = "-w", "-w"
		}
	}
	return token.Read(cmd.Root(), append(strings.Fields(fullName(cmd)), spell(tokens)...))
}

// TimeoutLimitsWait reports whether [Read] has replaced --timeout with -w in line.
func TimeoutLimitsWait(line token.Line) bool {
	return hasFlag(line.Tokens, "wait") && len(Spellings(line, "wait")) == 0 && len(Spellings(line, "timeout")) > 0
}
