package job

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/recipes/runner"
)

func TestPrefixShowsProgress(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name                 string
		terminal, lineBuffer bool
		writes               []string // the first byte selects the stream: a or b for stdout, A for a's stderr
		running, atExit      string
	}{
		{name: "file", writes: []string{"a1\r", "a2\r"}, running: "a\t1\r2\r", atExit: "\n"},
		{name: "terminal", terminal: true, writes: []string{"a1\r2\r", "a\n"}, running: "a\t1\ra\t2\r\n"},
		{name: "two jobs", writes: []string{"a1\r", "bx\n", "a2\n"}, running: "a\t1\r\nb\tx\na\t2\n"},
		{name: "two streams", writes: []string{"A1\r", "ax\n"}, running: "a\t1\r\na\tx\n"},
		{name: "split CRLF", writes: []string{"a1\r", "bx\r\n", "a\n"}, running: "a\t1\r\nb\tx\r\n"},
		{name: "whole lines", lineBuffer: true, writes: []string{"a1\r", "bx\n", "a2"}, running: "b\tx\n", atExit: "a\t1\r2\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file, err := os.Create(filepath.Join(t.TempDir(), "output"))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = file.Close() }()
			expect := func(want string) {
				t.Helper()
				if got, err := os.ReadFile(file.Name()); string(got) != want {
					t.Errorf("got %q (%v), want %q", got, err, want)
				}
			}
			o := NewOutput(runner.Command{Stdout: file, Stderr: file}, runner.Streams{Prefix: true, LineBuffer: c.lineBuffer})
			o.stdout.isTerminal = c.terminal
			fail := func(err error) { t.Error(err) }
			a, b := o.newPrinter(t.Context(), []byte("a"), fail), o.newPrinter(t.Context(), []byte("b"), fail)
			streams := map[byte]*stream{'a': &a.stdout, 'A': &a.stderr, 'b': &b.stdout}
			for _, w := range c.writes {
				_, _ = streams[w[0]].Write([]byte(w[1:]))
			}
			expect(c.running)
			if err := a.finish(); err != nil {
				t.Error(err)
			}
			expect(c.running + c.atExit)
		})
	}
}
