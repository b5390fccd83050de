package work

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/recipes/runner"
)

// addReplaceFlag adds -I, which substitutes the item into the command's arguments as in xargs.
func addReplaceFlag(cmd *cobra.Command, placeholder *string) {
	cmd.Flags().StringVarP(placeholder, "replace", "I", "", "replace `TEXT` (usually {}) in CMD's arguments with the item; stdin is then empty")
}

// validateReplaceFlag rejects -I if no argument contains the placeholder, or if the item would be substituted
// into a shell script and so be executed as code.
func validateReplaceFlag(cmd *cobra.Command, placeholder string, argv []string) error {
	if !cmd.Flags().Changed("replace") {
		return nil
	}
	if placeholder == "" {
		return cli.UsageErrorf(cmd, "-I needs a placeholder, such as {}, that marks where the item goes in the command")
	}

	err := runner.Command{Argv: argv}.CheckPlaceholder(placeholder)
	switch {
	case err == nil:
		return nil
	case hasPlaceholder(argv, placeholder):
		return cli.UsageErrorf(cmd, "%v; with the variable, remove -I", err)
	default:
		return cli.UsageErrorf(cmd, "%v", err)
	}
}

// warnOfPlaceholders warns about placeholders in argv that will not be replaced, because the command would
// consume items without processing them. It is only a warning because the text may be meant literally, as the
// {} of 'find -exec' is.
//
// replaced is the value of -I, or "". uniqueExpr is a shell expression that differs for each item, which is
// suggested in place of GNU parallel's job number {#}.
func warnOfPlaceholders(a *cli.App, argv []string, replaced, uniqueExpr string) {
	const item = `"$ZOOCTL_ITEM"`
	var found, suggestions []string
	for _, p := range []struct{ text, inShell string }{ // GNU parallel's placeholders
		{"{.}", `"${ZOOCTL_ITEM%.*}"`},
		{"{/}", `"${ZOOCTL_ITEM##*/}"`},
		{"{//}", `"$(dirname -- "$ZOOCTL_ITEM")"`},
		{"{/.}", `"$(basename -- "${ZOOCTL_ITEM%.*}")"`},
		{"{%}", `"$ZOOCTL_SLOT"`},
		{"{#}", uniqueExpr},
	} {
		if hasPlaceholder(argv, p.text) && (replaced == "" || !strings.Contains(p.text, replaced)) {
			found, suggestions = append(found, p.text), append(suggestions, p.inShell+" for "+p.text)
		}
	}

	braces := hasPlaceholder(argv, "{}")
	switch {
	case len(found) > 0:
		if replaced != "" {
			suggestions = append(suggestions, item+" for "+replaced+", and remove -I")
		} else if braces {
			suggestions = append(suggestions, item+" for {}")
		}
		a.IO.Notice(fmt.Sprintf("the worker does not expand GNU parallel's %s; use shell variables instead: run the command with sh -c '…', and write %s",
			strings.Join(found, " and "), strings.Join(suggestions, ", ")))
	case !braces || replaced != "":
	case (runner.Command{Argv: argv}).CheckPlaceholder("{}") != nil:
		a.IO.Notice("{} is not replaced in a script; if you mean the item, write " + item + " there")
	default:
		a.IO.Notice("{} is replaced only with -I; if you mean the item, add -I {} before --")
	}
}

// hasPlaceholder reports whether an argument contains text, not counting shell variables such as ${#}.
func hasPlaceholder(argv []string, text string) bool {
	return slices.ContainsFunc(argv[1:], func(arg string) bool { return strings.Count(arg, text) > strings.Count(arg, "$"+text) })
}
