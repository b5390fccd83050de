package cmd

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// manualPages returns the text of each Markdown page, keyed by file name.
func manualPages(t *testing.T) map[string]string {
	t.Helper()
	top, _ := filepath.Glob("../*.md")
	docs, _ := filepath.Glob("../docs/*.md")
	nested, _ := filepath.Glob("../docs/*/*.md")
	require.NotEmpty(t, docs, "Markdown files in docs")

	pages := make(map[string]string)
	for _, file := range slices.Concat(top, docs, nested) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		pages[filepath.ToSlash(file)] = string(text)
	}
	return pages
}

func TestLinksInManualPointToExistingFilesAndHeadings(t *testing.T) {
	t.Parallel()
	pages := manualPages(t)
	link := regexp.MustCompile(`\]\(([\w./-]*)(?:#([\w-]+))?\)`)

	for file, text := range pages {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			target := file
			if m[1] != "" {
				target = path.Join(path.Dir(file), m[1])
			}

			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s has a broken link: %v", file, err)
			} else if m[2] != "" && !hasAnchor(string(must.Get(os.ReadFile(target))(t)), m[2]) {
				t.Errorf("%s: %s has no heading #%s", file, target, m[2])
			}
		}
	}
}

func TestIndexOfManualLinksToEveryPage(t *testing.T) {
	t.Parallel()
	pages := manualPages(t)
	const index = "../docs/README.md"

	for file := range pages {
		if name, inDocs := strings.CutPrefix(file, "../docs/"); inDocs && file != index && !strings.Contains(pages[index], "]("+name+")") {
			t.Errorf("%s has no link to %s", index, name)
		}
	}
}

func hasAnchor(page, anchor string) bool {
	punctuation := regexp.MustCompile(`[^\w -]`)
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)`).FindAllStringSubmatch(page, -1) {
		words := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		if strings.ReplaceAll(words, " ", "-") == anchor {
			return true
		}
	}
	return false
}

// TestManualUsesCommandsAndFlagsThatExist checks that the zooctl command lines in the manual's sentences, tables and
// scripts name only existing commands and flags. The tests in scripts/e2e/manual cover the example terminal sessions.
func TestManualUsesCommandsAndFlagsThatExist(t *testing.T) {
	t.Parallel()
	for file, text := range manualPages(t) {
		for _, mistake := range findUnknownNames(text) {
			t.Errorf("%s: %s", file, mistake)
		}
	}
}

func TestMisspelledCommandsAndFlagsAreDetectedInMarkdown(t *testing.T) {
	t.Parallel()
	for page, want := range map[string]int{
		"zooctl stops the job. `zooctl -z zk1 lock run /l -w 5s -- ls --color`": 0,
		"`zooctl lok run /l`":                                       1,
		"`zooctl lock rnu /l`":                                      1,
		"`zooctl --context prod ls --lung /`":                       1,
		"`zooctl get -Q /a`":                                        1,
		"```crontab\n0 3 * * * out=$(zooctl status --oldr 1h)\n```": 1,
		"`zooctl cluster run -- zooctl proxy --falt x`":             1,
	} {
		assert.Len(t, findUnknownNames(page), want, "unknown commands and flags in %q", page)
	}
}

var (
	markdownCode = regexp.MustCompile("(?s)```(\\w*)\n(.*?)```|``.*?``|`([^`]+)`")
	quotedWord   = regexp.MustCompile(`'[^'\n]*'`)
	endOfCall    = regexp.MustCompile(`\n| -- | # |[|;&()]`)
	zooctlCall   = regexp.MustCompile(`(?:^|[\s/])zooctl (.*)`)
	commandName  = regexp.MustCompile(`^[a-z][a-z-]*$`)
	flagWord     = regexp.MustCompile(`^(?:--([a-z][a-z-]*)(?:=|$)|-([a-zA-Z])$)`)
)

// findUnknownNames returns the nonexistent zooctl commands and flags used in the code samples of a Markdown page.
func findUnknownNames(page string) (mistakes []string) {
	root := Tree()
	for _, m := range markdownCode.FindAllStringSubmatch(page, -1) {
		if m[1] == "console" || m[1] == "go" {
			continue
		}
		code := quotedWord.ReplaceAllString(m[2]+strings.ReplaceAll(m[3], "\n", " "), "QUOTED")
		for _, line := range endOfCall.Split(code, -1) {
			if call := zooctlCall.FindStringSubmatch(line); call != nil {
				mistakes = append(mistakes, findUnknownNamesInCall(root, strings.Fields(call[1]))...)
			}
		}
	}
	return mistakes
}

func findUnknownNamesInCall(root *cobra.Command, words []string) (mistakes []string) {
	c, rest, _ := root.Find(words)
	if len(rest) > 0 && c.HasSubCommands() && commandName.MatchString(rest[0]) && rest[0] != "help" {
		return []string{c.CommandPath() + " has no command " + rest[0]}
	}

	for _, word := range rest {
		m := flagWord.FindStringSubmatch(word)
		if m == nil || m[1] == "help" || c.Flag(m[1]) != nil {
			continue
		}
		if c.LocalFlags().ShorthandLookup(m[2]) == nil && c.InheritedFlags().ShorthandLookup(m[2]) == nil {
			mistakes = append(mistakes, c.CommandPath()+" has no "+word)
		}
	}
	return mistakes
}
