//go:build unix

package cmd

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// unsupportedOnMacOS describes features that bash 3.2 or the BSD tools lack. Each key is a regular expression that
// detects a feature, and each value is a command line that uses the feature.
var unsupportedOnMacOS = map[string]string{
	`\b(mapfile|readarray|coproc)\b`:                             "mapfile -t lines",
	`\b(declare|local|typeset) -[a-z]*[Agnlu]`:                   "declare -A seen",
	`(^|[;&] *|do |then )wait -[nfp]\b`:                          "wait -n",
	`\$\{\w+(\[[^]]*\])?(,|\^|@[A-Za-z])|\$\{\w+\[-\d`:           "${name,,}",
	`&>>|\|&|;;&|\[\[ -v |exec \{\w+\}`:                          "job |& tee log",
	`\$\{?(BASHPID|EPOCH\w+|SRANDOM)`:                            "--pid $BASHPID",
	`(source|\.) <\(.* bash\)`:                                   "source <(zooctl completion bash)", // bash 3.2 cannot source a process substitution
	`read -[a-z]*[iN]|read .*-t 0?\.\d`:                          "read -t 0.1",
	commandStart + `(timeout|setsid|nproc|tac|shuf|\w+\dsum)\b `: "timeout 5 job",
	commandStart + `(sed -[a-z]*[iz]|date .*(-d |%N)|stat -c|readlink -[em]|xargs .*-d|grep -[a-zA-Z]*P|head -[nc] ?-|base64 -w)`: "x | sed -i s/a/b/",
	commandStart + `(find .*-printf|hostname -[Ii]|sleep inf|mktemp -p|(cp|mv) -[a-z]*[tT] )`:                                     "$(hostname -I)",
	commandStart + `(cat|chmod|chown|cp|cut|date|head|ln|mkdir|mktemp|mv|sed|tail|tr|wc|xargs)( -\w+)* --\w`:                      "x && mkdir --parents a",
}

// commandStart matches the text that can precede a program name in a shell command line.
const commandStart = "(^ *(\\$ )?|[;&|(`] *|do |then )"

// These patterns extract shell commands from manual pages and from the advice in error messages.
var (
	shellBlock = regexp.MustCompile("(?s)```(?:sh|bash)\n(.*?)```")
	typedLine  = regexp.MustCompile(`(?m)^ *(\$ .*|\| bash \|.*)`)
	commented  = regexp.MustCompile(`(?m)^ *(\$ )?(zooctl|for) .*  # .*`)
	hintText   = regexp.MustCompile(`hints\.Hint = (".*")`)
	quoted     = regexp.MustCompile("`[^`]*`")
)

// This test checks that the shell commands in help pages, error messages, the manual and the example scripts use only
// features that macOS provides.
func TestExamplesArePortableToMacOS(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	typed := exampleLines()
	for _, page := range readMatchingFiles(t, "../README.md", "../docs/*/*.md") {
		for _, found := range append(shellBlock.FindAllStringSubmatch(page, -1), typedLine.FindAllStringSubmatch(page, -1)...) {
			typed = append(typed, found[1])
		}
	}

	withoutHints := len(typed)
	for _, source := range readMatchingFiles(t, "../[a-z]*/*.go", "../[a-z]*/*/*.go", "../[a-z]*/*/*/*.go", "../[a-z]*/*/*/*/*.go") {
		for _, hint := range hintText.FindAllString(source, -1) {
			typed = append(typed, quoted.FindAllString(hint, -1)...)
		}
	}
	if len(typed) == withoutHints {
		t.Error("found no suggested commands in the hints")
	}

	for _, text := range typed {
		if strings.Contains(text, "$HOSTNAME") && !strings.Contains(text, "#!/bin/bash") {
			t.Errorf("the example uses $HOSTNAME, which zsh does not set: %s", text)
		}
		if pasted := commented.FindString(text); pasted != "" && !strings.HasPrefix(text, "#") {
			t.Errorf("the example has a trailing comment, which interactive zsh treats as arguments: %s", pasted)
		}
	}

	lines := strings.Split(strings.Join(append(typed, readMatchingFiles(t, "complete.bash", "../scripts/examples/*.sh")...), "\n"), "\n")
	for pattern, sample := range unsupportedOnMacOS {
		unsupported := regexp.MustCompile(pattern)
		assert.Regexp(t, unsupported, sample, "the pattern should match its own sample")
		for _, line := range lines {
			if found := unsupported.FindString(line); found != "" && !strings.HasPrefix(strings.TrimSpace(line), "#") {
				t.Errorf("the example uses %q, which macOS does not support: %s", found, line)
			}
		}
	}
}

// readMatchingFiles returns the contents of the files that match the globs.
func readMatchingFiles(t *testing.T, patterns ...string) (texts []string) {
	t.Helper()
	for _, pattern := range patterns {
		files, _ := filepath.Glob(pattern)
		require.NotEmpty(t, files, "files matching %s", pattern)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			texts = append(texts, string(text))
		}
	}
	return texts
}
