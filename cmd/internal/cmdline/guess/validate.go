package guess

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// IsMalformed reports whether line has an unknown command, an unknown flag or more arguments than declared.
func IsMalformed(line token.Line) bool {
	_, most := spec.Of(line.Command).ArgRange()
	return line.FirstUnknownFlag() != "" || len(argumentIndexes(line.Command, line.Tokens)) > most
}

// isComplete reports whether line has everything that its command requires, and nothing that it would reject,
// as far as the declaration shows.
func isComplete(line token.Line) bool {
	cmd, tokens := line.Command, line.Tokens
	least, _ := spec.Of(cmd).ArgRange()
	args := argumentIndexes(cmd, tokens)
	if IsMalformed(line) || len(args) < least || lacksProgram(cmd, tokens) || lacksValue(cmd, tokens) || slices.ContainsFunc(tokens, hasInvalidValue) {
		return false
	}
	if spec.Has(cmd, spec.NegativeNumbers) && !slices.ContainsFunc(args, func(i int) bool { return !token.IsNumber(tokens[i].Word) }) {
		return false // the path is missing
	}

	for n, i := range args {
		// A relative path is probably something else here: 'lock /l try -- CMD' must not wait for the lock /try.
		isRelative := spec.Of(cmd).KindAt(n).IsZnode() && !strings.HasPrefix(tokens[i].Value, "/")
		if needsProgram(cmd) && isRelative && (len(args) > 1 || isVerb(cmd.Parent(), tokens[i].Value)) {
			return false
		}
		if isProgram := i > 0 && tokens[i-1].Kind == token.DoubleDash && n > 0 && !strings.HasPrefix(tokens[i].Value, "-"); isProgram {
			return false
		}
	}

	return !slices.ContainsFunc(requiredWords(cmd), func(word string) bool {
		flag := token.FlagsOf(cmd)(word)
		return flag != nil && !hasFlag(tokens, flag.Name)
	})
}

func hasInvalidValue(t token.Token) bool {
	if t.Kind != token.Flag || !t.HasValue {
		return t.LacksValue()
	}
	if t.Is("cluster") && strings.HasPrefix(t.Value, "-") {
		return true
	}

	switch t.Declared.Value.Type() {
	case "bool":
		_, err := strconv.ParseBool(t.Value)
		return err != nil
	case "int", "int32", "int64":
		return !token.IsNumber(t.Value)
	}
	return false
}

// isDestructive reports whether line could delete or overwrite znodes, files or contexts.
func isDestructive(line token.Line) bool {
	cmd, declared := line.Command, spec.Of(line.Command)
	isDestructiveFlag := func(t token.Token) bool {
		return t.Kind == token.Flag && isOneOf(t.Declared.Name, "overwrite|replace|forget|delete|delete-extra|prune|remove")
	}
	switch {
	case slices.ContainsFunc(line.Tokens, isDestructiveFlag):
		return true
	case declared.KindAt(1) == spec.File && len(argumentIndexes(cmd, line.Tokens)) > 1: // an output file
		return true
	}
	return canDestroy(cmd)
}

// canDestroy reports whether cmd can delete or overwrite something even without flags.
func canDestroy(cmd *cobra.Command) bool {
	switch {
	case isOneOf(fullName(cmd), "import|cp"): // they keep existing data without --overwrite
		return false
	case spec.Has(cmd, spec.UsesMutationPipeline|spec.ChangesFiles|spec.Deletes|spec.CreatesNothing):
		return true
	}
	return isOneOf(cmd.Name(), "set|cas|pop|rm|down|kill")
}

// argumentIndexes returns the indexes of cmd's own arguments in tokens, without the program that it runs.
func argumentIndexes(cmd *cobra.Command, tokens []token.Token) (indexes []int) {
	for i, t := range tokens {
		switch {
		case t.Kind == token.DoubleDash && spec.Has(cmd, spec.Program):
			return indexes
		case t.Kind == token.Argument, t.Kind == token.Unknown && token.IsNumber(t.Word):
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func hasFlag(tokens []token.Token, name string) bool {
	return slices.ContainsFunc(tokens, func(t token.Token) bool { return t.Is(name) })
}

var optionalPart = lazyregexp.New(`\[(?:[^][]|\[[^]]*])*]|\{[^}]*}`)

// requiredWords returns the words of cmd's usage line that are neither optional nor alternatives.
func requiredWords(cmd *cobra.Command) []string {
	return strings.Fields(optionalPart().ReplaceAllString(cmd.Use, ""))
}

func needsProgram(cmd *cobra.Command) bool { return slices.Contains(requiredWords(cmd), "--") }

func lacksProgram(cmd *cobra.Command, tokens []token.Token) bool {
	return needsProgram(cmd) && !hasFlag(tokens, "command") && !(token.Line{Tokens: tokens}).HasDoubleDash()
}

// takesValue reports whether cmd has the arguments PATH [VALUE|-].
func takesValue(cmd *cobra.Command) bool {
	return spec.Has(cmd, spec.ReadsInput) && spec.Of(cmd).Takes(spec.Word)
}

// lacksValue reports whether cmd requires a value, and neither an argument nor a flag provides one.
func lacksValue(cmd *cobra.Command, tokens []token.Token) bool {
	providesValue := func(t token.Token) bool {
		return t.Kind == token.Flag && (isOneOf(t.Declared.Name, "file|lines|json|again") || t.Declared.Shorthand == "0")
	}
	return takesValue(cmd) && !spec.Has(cmd, spec.Creates) && len(argumentIndexes(cmd, tokens)) == 1 && !slices.ContainsFunc(tokens, providesValue)
}

// passesFlagsOn reports whether the flags after cmd may belong to a wrapped command, as in 'time ls -l'.
func passesFlagsOn(cmd *cobra.Command) bool {
	return cmd.DisableFlagParsing || spec.Has(cmd, spec.ShellOnly)
}
