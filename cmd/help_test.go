package cmd

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/shell"
)

func checkWidth(t *testing.T, name string, p *helpPage) {
	t.Helper()
	for line := range strings.Lines(p.String()) {
		if render.Width(line) > p.width {
			t.Errorf("%s: help %s is wider than %d columns: %s", sourceOf(name), name, p.width, line)
		}
	}
}

func TestEveryHelpPageFitsTerminalWidth(t *testing.T) {
	t.Parallel()

	root := Tree()
	for all := []*cobra.Command{root}; len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		for _, width := range []int{minHelpWidth, defaultHelpWidth, maxHelpWidth} {
			p := &helpPage{width: width}
			p.writeCommand(all[0])
			checkWidth(t, all[0].CommandPath(), p)
		}
	}

	a := cli.New(nil, nil, nil, func(string) string { return "/home/user" }, newRoot)
	for _, topic := range topics {
		p := &helpPage{width: defaultHelpWidth}
		p.writeTopic(topic, a, root)
		checkWidth(t, topic.name, p)
	}
}

func TestHelpOverviewDescribesMainCommandsAndListsOthers(t *testing.T) {
	t.Parallel()
	_, page := runLine(t, nil, "--help")

	for _, section := range mainCommands {
		for name := range strings.FieldsSeq(section.names) {
			if !regexp.MustCompile(`(?m)^  ` + name + ` +[A-Z]`).MatchString(page) {
				t.Errorf("the overview does not describe %s", name)
			}
		}
	}

	for _, c := range treeFor("").Commands() {
		if c.IsAvailableCommand() && !regexp.MustCompile(` `+c.Name()+`(  |,|\n)`).MatchString(page) {
			t.Errorf("the overview does not list %s", c.Name())
		}
	}
}

func TestHelpOverviewBeginsWithExamplesAndTheWayToConnect(t *testing.T) {
	t.Parallel()
	_, page := runLine(t, nil, "--help")
	top, _, _ := strings.Cut(page, mainCommands[0].title)
	for _, want := range []string{"zooctl demo", "--servers", "ZOOCTL_SERVERS"} {
		if !strings.Contains(top, want) {
			t.Errorf("the overview begins with %q, want %q before the commands", top, want)
		}
	}
}

func TestHelpSaysWhereTheManualIs(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"help"}, {"help", "manual"}, {"help", "docs"}} {
		_, page := runLine(t, nil, args...)
		assert.Contains(t, page, manualURL, "output of zooctl %q", args)
	}
}

func TestLineWrappingAHelpExampleDoesNotChangeItsArguments(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		for line := range strings.SplitSeq(c.Example, "\n") {
			if strings.HasPrefix(line, "  #") {
				continue
			}
			p := &helpPage{width: minHelpWidth}
			p.writeExample(line)
			lines := slices.Collect(strings.Lines(strings.ReplaceAll(p.String(), "\\\n", "")))
			got, _ := shell.Split(lines[len(lines)-1]) // the command is on the last line, after any comment lines
			want, _ := shell.Split(line)
			if !slices.Equal(got, want) {
				t.Errorf("the wrapped example has the arguments %q, want %q:\n%s", got, want, p)
			}
		}
	})
}

// allPages returns every help page at the default width, keyed by name.
func allPages(t *testing.T) map[string]string {
	t.Helper()
	pages := Topics()
	for all := Tree().Commands(); len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		name, p := cli.CommandName(all[0]), helpPage{width: defaultHelpWidth}
		if all[0].Hidden && all[0].Long == "" {
			continue
		}
		if pages[name] != "" {
			t.Errorf("the help topic %s has the same name as a command", name)
		}

		p.writeCommand(all[0])
		pages[name] = p.String()
	}
	return pages
}

// A help page must have at most 60 lines, and must not contain discouraged words such as "overrule".
func TestHelpPagesMeetStyleRules(t *testing.T) {
	t.Parallel()
	const maxRows = 60 // the height of a tall terminal
	avoided := regexp.MustCompile(`(?i)[^-]\b(guards?|(a|the|two) sides?|overrules?|blanks?|yet)\b`)
	for name, page := range allPages(t) {
		if rows := strings.Count(page, "\n"); rows > maxRows && name != "commands" {
			t.Errorf("%s: help %s has %d rows, want at most %d; move shared text into a topic", sourceOf(name), name, rows, maxRows)
		}
		if word := avoided.FindString(page); word != "" {
			t.Errorf("%s: help %s uses %q, want a term from the glossary in docs/reference/glossary.md", sourceOf(name), name, word)
		}
	}
}

func TestHelpRefersToPagesThatExist(t *testing.T) {
	t.Parallel()
	pages := allPages(t)
	reference := regexp.MustCompile(`'zooctl help ([a-z -]+)'`)
	for name, page := range pages {
		for _, m := range reference.FindAllStringSubmatch(strings.Join(strings.Fields(page), " "), -1) {
			if pages[m[1]] == "" {
				t.Errorf("%s: help %s refers to %s, which does not exist", sourceOf(name), name, m[0])
			}
		}
	}
}

func TestHelpListsEveryFlagMentionedInDescription(t *testing.T) {
	t.Parallel()
	pages := allPages(t)
	otherCommand, flag := regexp.MustCompile(`\s'[a-z][^']*'`), regexp.MustCompile(`--[a-z][a-z-]*`)

	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		_, listed, _ := strings.Cut(pages[cli.CommandName(c)], "\nFlags:\n")
		listed, _, _ = strings.Cut(listed, "\nExit codes:\n")
		for _, name := range flag.FindAllString(otherCommand.ReplaceAllString(c.Long, ""), -1) {
			if c.Flag(name[2:]) != nil && c.InheritedFlags().Lookup(name[2:]) == nil && !strings.Contains(listed, name) {
				t.Errorf("help %s mentions %s but does not list it under Flags", cli.CommandName(c), name)
			}
		}
	})
}

func TestHelpListsOnlyExitCodesThatTheCommandCanReturn(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		declared := spec.Of(c).ExitCodes

		var listed []int
		for line := range strings.Lines(splitDescription(c.Long).exitCodes) {
			code, err := strconv.Atoi(strings.Fields(line)[0])
			if assert.NoError(t, err, "parsing an exit code in the help of %s", c.CommandPath()) {
				assert.Contains(t, declared, min(code, exit.Signal), "exit codes declared by %s", c.CommandPath())
			}
			listed = append(listed, code)
		}

		runsLines := spec.Has(c, spec.ShellOnly) || c.Name() == "shell"
		if slices.Contains(declared, exit.No) && !slices.Contains(listed, exit.No) && !runsLines {
			t.Errorf("help %s does not explain exit code 1", cli.CommandName(c))
		}
	})
}

func TestHelpListsFlagsFromExamplesBeforeOtherFlags(t *testing.T) {
	t.Parallel()
	c := &cobra.Command{Use: "wash PATH [-w TIME]", Long: "Wash it.\n\nDetails.\n\nExit codes:\n  1  dirty", Example: "  zooctl wash /a --soap | sort -b"}
	(&cobra.Command{Use: "zooctl"}).AddCommand(c)
	c.Flags().Bool("soap", false, "use soap")
	c.Flags().BoolP("brush", "b", false, "use a brush")
	c.Flags().StringP("wait", "w", "", "`TIME`: wait this long")

	p := helpPage{width: defaultHelpWidth}
	p.writeCommand(c)

	const want = `Wash it.

zooctl wash PATH [-w TIME]

Examples:
  zooctl wash /a --soap | sort -b

Details.

Flags:
  -w, --wait TIME  wait this long
      --soap       use soap
  -b, --brush      use a brush

Exit codes:
  1  dirty

More in 'zooctl help …': flags, exit-codes
`
	assert.Equal(t, want, p.String(), "rendered help page")
}
