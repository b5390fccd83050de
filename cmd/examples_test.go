//go:build unix

package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/cmd/internal/line/token"
	"github.com/zooctl/zooctl/internal/testkind"
)

// reader is a bash that runs each of its arguments as a line, among programs that succeed, files
// to read, and a zooctl that notes how it was called, in a file with the line's number and that of
// the process: those of a pipe write at the same time. It ends a line that calls it again and again.
const reader = `
zooctl() { printf '%s\0' "$@" $'\n' >> "$HOME/$number.$BASHPID"; [ $((++n)) -lt 5 ] || exit 0; }
command_not_found_handle() { [[ $1 != [0-9]* ]] || zooctl "cut off before $1"; }
run() { :; }
pytest() { :; }
cd; mkdir -p .config/fish/completions
touch a.csv b.wav {job,config}.json {jobs,todo,commands}.txt
for line; do number=$((number + 1)); (eval "${line//.\//run }"); done
`

// TestExamples has bash read every example in help, and the commands take what they are
// called with: each command, flag and argument that is shown can be typed.
func TestExamples(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	var lines []string
	var all func(*cobra.Command)
	all = func(c *cobra.Command) {
		lines = append(lines, strings.Split(c.Example, "\n")...)
		for _, sub := range c.Commands() {
			all(sub)
		}
	}
	all(Tree())
	home := t.TempDir()
	bash := exec.Command("bash", append([]string{"-c", reader, "bash"}, lines...)...)
	bash.Env = append(os.Environ(), "HOME="+home)
	_ = bash.Run() // the last line may end with any status
	for i, line := range lines {
		files, _ := filepath.Glob(filepath.Join(home, strconv.Itoa(i+1)+".*")) // the pattern is good
		if len(files) == 0 && strings.Contains(line, "zooctl ") {
			t.Errorf("%s: it does not come to zooctl", line)
		}
		var text []byte
		for _, file := range files {
			calls, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			text = append(text, calls...)
		}
		for call := range strings.SplitSeq(string(text), "\n\x00") {
			words := strings.Split(strings.TrimSuffix(call, "\x00"), "\x00")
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
