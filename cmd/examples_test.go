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

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// reader is a shell that runs each of its arguments as a line, among programs that succeed, files to read, and a zooctl
// that records how it was called, in a file with the line's number. Those of a pipe write at the same time, so each
// writes once, which a newline would prevent. It ends a line that calls zooctl again and again.
const reader = `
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
	each(Tree(), func(c *cobra.Command) { lines = append(lines, strings.Split(c.Example, "\n")...) })
	return lines
}

// TestExamples has bash and zsh read every example in help, and the commands take what they are
// called with: each command, flag and argument that is shown can be typed.
func TestExamples(t *testing.T) {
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
	lines := slices.DeleteFunc(exampleLines(), func(line string) bool { return !strings.Contains(line, "zooctl ") }) // for its own shell
	sh := exec.Command(shell, "-c", reader, "shell")
	for _, line := range lines {
		sh.Args = append(sh.Args, strings.ReplaceAll(line, "./", "run "))
	}
	sh.Env = append(os.Environ(), "HOME="+home)
	_ = sh.Run() // the last line may end with any status
	for i, line := range lines {
		calls, err := os.ReadFile(filepath.Join(home, strconv.Itoa(i+1)+".calls"))
		if err != nil {
			t.Errorf("%s: it does not come to zooctl", line)
		}
		for call := range strings.SplitSeq(string(calls), "\x1e\x1f") {
			words := strings.Split(strings.TrimSuffix(call, "\x1f"), "\x1f")
			if err := understood(words); err != nil && call != "" {
				t.Errorf("%s: %q: %v", line, words, err)
			}
		}
	}
}

// understood is nil if the commands take a line. None of them is run.
func understood(words []string) error {
	a := cli.New(strings.NewReader(""), nil, nil, func(string) string { return "" }, newRoot)
	a.Line.Words, a.IsSet = words, map[string]bool{}
	root := newRoot(&a)
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if c.Args != nil || spec.Has(c, spec.Program) {
			return nil
		}
		return cli.Between(spec.Of(c).ArgRange())(c, args)
	}
	each(root, func(c *cobra.Command) { c.RunE = func(*cobra.Command, []string) error { return nil } })
	root.SetArgs(token.Read(root, words).ForCobra())
	return root.Execute()
}
