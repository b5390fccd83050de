package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
)

// dashes holds the ASCII hyphen, followed by the characters that word processors and web pages replace it with:
// the hyphen, non-breaking hyphen, figure dash, en dash, em dash, horizontal bar and minus sign.
const dashes = "-\u2010\u2011\u2012\u2013\u2014\u2015\u2212"

// checkTypographicFlags rejects a path argument that spells a flag of cmd with typographic dashes. Such a word is a
// valid relative path, so the command would run without the flag, even if that is --dry-run. Values and the
// arguments after "--" are not checked.
func checkTypographicFlags(cmd *cobra.Command) error {
	args := cmd.Flags().Args()
	if end := cmd.ArgsLenAtDash(); end >= 0 {
		args = args[:end]
	}

	for i, arg := range args {
		word, _, _ := strings.Cut(arg, "=") // the flag's value may be a secret
		if flag := flagSpelledBy(cmd, word); flag != "" && spec.Of(cmd).KindAt(i) != spec.Word {
			return UsageErrorf(cmd, "%q has a typographic dash: type %s for the flag, or put ./ before a path of that name", word, flag)
		}
	}
	return nil
}

// flagSpelledBy returns the flag of cmd that word spells with typographic dashes, such as "--dry-run" or "-rf".
// It returns "" for any other word. The number of leading dashes does not matter, because one long dash often
// replaces two hyphens.
func flagSpelledBy(cmd *cobra.Command, word string) string {
	name := strings.TrimLeft(word, dashes)
	if name == word || name == "" || strings.HasPrefix(word, "-") {
		return ""
	}

	name = strings.Map(func(r rune) rune {
		if strings.ContainsRune(dashes, r) {
			return '-'
		}
		return r
	}, name)

	lookup := token.FlagsOf(cmd)
	switch {
	case lookup("--"+name) != nil:
		return "--" + name
	case areShortFlags(lookup, name):
		return "-" + name
	}
	return ""
}

// areShortFlags reports whether each of the letters is a short flag. Only the last flag may take a value.
func areShortFlags(lookup token.FlagLookup, letters string) bool {
	for i, letter := range letters {
		flag := lookup("-" + string(letter))
		if flag == nil || (token.TakesValue(flag) && i < len(letters)-1) {
			return false
		}
	}
	return true
}
