package guess

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
)

// correctedFlags maps the synonyms that only [corrector.correctFlag] accepts to their flags.
var correctedFlags = map[string]string{
	"--json": "--output=json", "--yaml": "--output=yaml", "--format": "--output", "--write-out": "--output", "--once": "--count=1",
}

// Spellings returns the distinct names under which the user typed a flag, such as "--permits" and "--slots" for
// "permits". A shorthand counts as the flag's own name. line must come from [Read].
func Spellings(line token.Line, flag string) (names []string) {
	for rest := slices.Clone(line.Typed); len(rest) > 0 && rest[0] != "--"; {
		typed, meant := resolveLongFlag(line.Command, rest[0])
		if meant != "" {
			rest[0] = renameFlag(rest[0], meant)
		}
		var tokens []token.Token
		tokens, rest = token.Next(token.FlagsOf(line.Command), rest)
		typed = cmp.Or(typed, "--"+flag)
		if hasFlag(tokens, flag) && !slices.Contains(names, typed) {
			names = append(names, typed)
		}
	}
	return names
}

// resolveLongFlag returns the long flag in word, and the flag of cmd that it stands for. Both are "" if word is
// neither a long flag nor an accepted synonym.
func resolveLongFlag(cmd *cobra.Command, word string) (typed, meant string) {
	if !strings.HasPrefix(word, "-") {
		return "", ""
	}

	typed, _, _ = strings.Cut("--"+strings.TrimLeft(word, "-"), "=")
	if token.FlagsOf(cmd)(typed) != nil {
		return typed, typed
	}
	if flag, accepted := FlagSynonym(cmd, typed); accepted {
		return typed, flag
	}
	if flag, ok := correctedFlags[typed]; ok {
		return typed, flag
	}
	return "", ""
}
