package job

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes/runner"
)

// Progress bars use a carriage return to overwrite the current line, including the prefix that identifies the job. The
// prefix is not repeated if the output goes to a file.
func TestTerminalOutputRepeatsJobPrefixAfterCarriageReturn(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name                 string
		terminal, lineBuffer bool
		writes               []string // the first byte of each string selects the stream: 'a' or 'b' for that job's stdout, 'A' for job a's stderr
		running, atExit      string
	}{
		{name: "file", writes: []string{"a1\r", "bx\n", "a2\r"}, running: "b\tx\n", atExit: "a\t1\r2\r\n"},
		{name: "terminal", terminal: true, writes: []string{"a1\r2\r", "a\n"}, running: "a\t1\ra\t2\r\n"},
		{name: "two jobs", terminal: true, writes: []string{"a1\r", "bx\n", "a2\n"}, running: "a\t1\r\nb\tx\na\t2\n"},
		{name: "two streams", terminal: true, writes: []string{"A1\r", "ax\n"}, running: "a\t1\r\na\tx\n"},
		{name: "split CRLF", terminal: true, writes: []string{"a1\r", "bx\r\n", "a\n"}, running: "a\t1\r\nb\tx\r\n"},
		{name: "whole lines", terminal: true, lineBuffer: true, writes: []string{"a1\r", "bx\n", "a2"}, running: "b\tx\n", atExit: "a\t1\ra\t2\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file, err := os.Create(filepath.Join(t.TempDir(), "output"))
			require.NoError(t, err, "Create")
			defer func() { _ = file.Close() }()
			expect := func(want string) {
				t.Helper()
				got, err := os.ReadFile(file.Name())
				assert.Equal(t, want, string(got), "output (read error: %v)", err)
			}

			device := file
			if c.terminal { // any character device counts as a terminal
				device, err = os.OpenFile(os.DevNull, os.O_WRONLY, 0)
				require.NoError(t, err, "OpenFile")
				defer func() { _ = device.Close() }()
			}

			o := NewOutput(runner.Command{Stdout: device, Stderr: device}, runner.Streams{Prefix: true, LineBuffer: c.lineBuffer})
			o.stdout.writer = file
			o.stdout.buffer.Reset(file)
			fail := func(err error) { t.Errorf("printing the output: %v", err) }
			a, b := o.newPrinter(t.Context(), []byte("a"), fail), o.newPrinter(t.Context(), []byte("b"), fail)
			streams := map[byte]*stream{'a': &a.stdout, 'A': &a.stderr, 'b': &b.stdout}

			for _, w := range c.writes {
				_, _ = streams[w[0]].Write([]byte(w[1:]))
			}
			expect(c.running)

			assert.NoError(t, a.finish(false), "finish")
			expect(c.running + c.atExit)
		})
	}
}
