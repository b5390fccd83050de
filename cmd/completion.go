package cmd

import (
	"cmp"
	_ "embed"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/completion"
	"github.com/zooctl/zooctl/shell"
)

// The completion scripts ask this program for suggestions. They pass the typed text literally: no shell
// evaluates it.
var (
	//go:embed complete.bash
	bashScript string
	//go:embed complete.zsh
	zshScript string
	//go:embed complete.fish
	fishScript string
)

// CompletionScript writes the Tab completion script for shell, which is bash, zsh, fish or powershell. root
// is the result of [Tree]. ok is false for any other shell.
func CompletionScript(root *cobra.Command, shell string, out io.Writer) (ok bool, err error) {
	switch shell {
	case "bash":
		_, err = io.WriteString(out, bashScript)
	case "zsh":
		_, err = io.WriteString(out, zshScript)
	case "fish":
		_, err = io.WriteString(out, fishScript)
	case "powershell":
		err = root.GenPowerShellCompletionWithDesc(out)
	default:
		return false, nil
	}
	return true, err
}

func newCompletion(a *cli.App) *cobra.Command {
	shells := []string{"bash", "zsh", "fish", "powershell"}
	var request bashCompletionRequest
	cmd := &cobra.Command{
		Use:   "completion bash|zsh|fish|powershell",
		Short: "Set up Tab completion for your shell",
		Long: `Print a script that makes Tab complete zooctl's commands, flags, contexts, clusters,
znodes and the keys of --field.

In bash, the script has no dependencies. In zsh, run compinit before you load the script.`,
		Example: `  eval "$(zooctl completion bash)"
  zooctl completion fish > ~/.config/fish/completions/zooctl.fish`,
		GroupID:     cli.GroupMore,
		Annotations: spec.Local(spec.Word),
		ValidArgs:   shells,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "bash" && cmd.Flags().Changed("line") {
				return completeBash(a, cmd, request)
			}

			if ok, err := CompletionScript(cmd.Root(), args[0], a.IO.Out); ok {
				return err
			}
			return cli.UsageErrorf(cmd, "unknown shell %q: expected bash, zsh, fish or powershell", args[0])
		},
	}

	cmd.Flags().StringVar(&request.line, "line", "", "")
	cmd.Flags().StringVar(&request.word, "word", "", "")
	cmd.Flags().IntVar(&request.width, "width", 0, "")
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = true }) // only the completion script uses them

	return cmd
}

// bashCompletionRequest describes a bash command line at the moment Tab is pressed.
type bashCompletionRequest struct {
	line  string // the text before the cursor
	word  string // the suffix of line that bash replaces; bash also splits words at ":" and "="
	width int    // the terminal width if bash is listing the suggestions, or 0 if it is inserting one
}

// completeBash prints one suggestion per line. If there are none and the word may be a file name, it fails so
// that the script falls back to file completion.
func completeBash(a *cli.App, cmd *cobra.Command, t bashCompletionRequest) error {
	words, rawWord := shell.Begun(t.line)
	later := laterWords(t.line, a.Shell.Getenv("ZOOCTL_COMPLETE_REST"))
	expandVariables(words[:len(words)-1], a.Shell.Getenv)
	expandVariables(later, a.Shell.Getenv)

	request := &completion.Request{LaterWords: later}
	list, file := cli.NewCompleter(a).Suggest(completion.WithRequest(cmd.Context(), request), words[min(1, len(words)-1):])
	if file && len(list) == 0 {
		return cli.Reported(exit.No)
	}

	// A key that gains double quotes does not continue the typed text, so it is completed from the start.
	gainsQuotes := request.Kind != completion.Word && len(list) > 0 && !strings.HasPrefix(list[0].Text, words[len(words)-1])
	if gainsQuotes {
		rawWord = strings.TrimSuffix(rawWord, t.word)
		t.word = ""
	}

	answer := strings.Join(t.candidates(rawWord, list), "\n")
	if answer != "" {
		answer += "\n"
	}
	_, err := io.WriteString(a.IO.Out, answer)
	return err
}

// laterWords returns the words that start after the cursor, given the text on both sides.
func laterWords(before, after string) []string {
	begun, rawWord := shell.Begun(before)
	if rawWord == "" {
		begun = begun[:len(begun)-1]
	}

	all, _ := shell.Begun(before + after)
	return slices.DeleteFunc(all[min(len(begun), len(all)):], func(word string) bool { return word == "" })
}

// expandVariables replaces each word of the form $NAME or ${NAME} with the variable's value, if it has one.
func expandVariables(words []string, getenv func(string) string) {
	for i, word := range words {
		if name, ok := strings.CutPrefix(word, "$"); ok {
			words[i] = cmp.Or(getenv(strings.Trim(name, "{}")), word)
		}
	}
}

// candidates formats the suggestions for bash to insert or list. rawWord is the current word as typed,
// including quotes and backslashes.
func (r bashCompletionRequest) candidates(rawWord string, list []shell.Suggestion) []string {
	kept, ok := strings.CutSuffix(rawWord, r.word) // the prefix that bash does not replace
	if !ok {
		return nil
	}

	longest := 0
	for _, s := range list {
		longest = max(longest, render.Width(s.Text))
	}

	var texts, answers []string
	for _, s := range list {
		text, quote, ok := shell.Complete(rawWord, s.Text)
		if !ok || strings.ContainsFunc(s.Text, unicode.IsControl) {
			continue
		}

		texts = append(texts, s.Text)
		switch {
		case r.width > 0 && len(list) > 1 && s.Description != "":
			line := s.Text + strings.Repeat(" ", longest-render.Width(s.Text)) + "  (" + s.Description + ")"
			answers = append(answers, render.Truncate(line, r.width-1))
			continue
		case quote != "" && strings.HasSuffix(text, quote): // bash mistakes this character for the closing quote
			text += quote
		case !s.Open && quote == "": // inside quotes, bash adds the closing quote itself
			text += " "
		}
		answers = append(answers, strings.TrimPrefix(text, kept))
	}

	// bash inserts the common prefix of all suggestions, which could end in the middle of a backslash escape.
	// Add the correctly escaped prefix as an extra suggestion to prevent that.
	if common, _, ok := shell.Complete(rawWord, cli.CommonPrefix(texts...)); ok && len(answers) > 1 && r.width == 0 {
		common = strings.TrimPrefix(common, kept)
		if cli.CommonPrefix(answers...) != common {
			answers = append(answers, common)
		}
	}

	return answers
}
