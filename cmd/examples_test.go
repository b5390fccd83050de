//go:build unix

package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// exampleRunner is a shell script that runs the help examples passed as its arguments. It replaces zooctl with a stub
// that logs its arguments to one file per example. The stub stops an example after five calls, in case the example
// loops. Log entries contain no newline, because the shell could flush at a newline and interleave concurrent entries.
const exampleRunner = `
zooctl() { printf '%s\037' "$@" $'\036' >> "$HOME/$number.calls"; [ $((++n)) -lt 5 ] || exit 0; }
command_not_found_handle() { [[ $1 != [0-9]* ]] || zooctl "cut off before $1"; }
command_not_found_handler() { command_not_found_handle "$1"; }
run() { :; }
pytest() { :; }
cd; mkdir -p .config/fish/completions
touch a.csv b.wav {job,config}.json {jobs,todo,commands}.txt
for line; do number=$((number + 1)); (eval "$line"); done
`

// exampleLines returns the examples in the help of all commands.
func exampleLines() (lines []string) {
	forEachCommand(Tree(), func(c *cobra.Command) { lines = append(lines, strings.Split(c.Example, "\n")...) })
	return lines
}

// TestHelpPageExamplesParseInBashAndZsh runs every help example in bash and zsh, and checks that zooctl can parse the
// arguments that it would receive.
func TestHelpPageExamplesParseInBashAndZsh(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	for _, shell := range []string{"bash", "zsh"} {
		t.Run(shell, func(t *testing.T) {
			t.Parallel()
			checkExamples(t, testkind.Program(t, shell))
		})
	}
}

func checkExamples(t *testing.T, shell string) {
	home := t.TempDir()
	lines := slices.DeleteFunc(exampleLines(), func(line string) bool { return !strings.Contains(line, "zooctl ") }) // skip examples for the interactive shell

	sh := exec.Command(shell, "-c", exampleRunner, "shell")
	for _, line := range lines {
		sh.Args = append(sh.Args, strings.ReplaceAll(line, "./", "run "))
	}
	sh.Env = append(os.Environ(), "HOME="+home)
	_ = sh.Run() // only the recorded zooctl calls matter, not the shell's exit code

	for i, line := range lines {
		calls, err := os.ReadFile(filepath.Join(home, strconv.Itoa(i+1)+".calls"))
		assert.NoError(t, err, "the example %q should call zooctl", line)
		for call := range strings.SplitSeq(string(calls), "\x1e\x1f") {
			words := strings.Split(strings.TrimSuffix(call, "\x1f"), "\x1f")
			if err := parseCommandLine(words); err != nil && call != "" {
				t.Errorf("example %q: parsing the arguments %q: %v", line, words, err)
			}
		}
	}
}

// parseCommandLine validates a command line without running the command.
func parseCommandLine(words []string) error {
	a := cli.New(strings.NewReader(""), nil, nil, func(string) string { return "" }, newRoot)
	a.Line.Words, a.Settings.IsSet = words, map[string]bool{}
	root := newRoot(a)

	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if c.Args != nil || spec.Has(c, spec.Program) {
			return nil
		}
		return cli.Between(spec.Of(c).ArgRange())(c, args)
	}
	forEachCommand(root, func(c *cobra.Command) { c.RunE = func(*cobra.Command, []string) error { return nil } })

	root.SetArgs(token.Read(root, words).ForCobra())
	return root.Execute()
}
