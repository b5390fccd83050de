//go:build linux || darwin

package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/shell"
)

// tourRunner runs zooctl commands against a local test cluster, using a temporary home directory.
type tourRunner struct{ home string }

func newTourRunner(t *testing.T) tourRunner {
	home, err := os.MkdirTemp("", "zt-") // t.TempDir is too long for a Unix socket path
	require.NoError(t, err)
	u := tourRunner{home}
	t.Cleanup(func() {
		u.zooctl("cluster", "down", "--all").Run()
		cmdtest.StopOrphans(t, home) // the owner given to --pid outlives this test
		os.RemoveAll(home)
	})
	cmdtest.WriteFile(t, filepath.Join(home, "changes.txt"), "create /together 1\n")
	require.NoError(t, os.CopyFS(filepath.Join(home, "apache"), os.DirFS("../../../testdata/datadir/3.9/data")))
	return u
}

func (r tourRunner) zooctl(args ...string) *exec.Cmd {
	c := cmdtest.Command(r.home, args...)
	c.Dir = r.home
	c.Env = append(c.Env, "ZOOCTL_CLUSTER=tour", "VISUAL=true", "ZOOCTL_PAGER=cat", "NO_COLOR=1")
	return c
}

func (r tourRunner) command(t *testing.T, s stop, format string) *exec.Cmd {
	words := slices.Concat(strings.Fields(s.name), []string{"-o", format}, s.args)
	for i, word := range words {
		switch word {
		case "PID":
			words[i] = strconv.Itoa(os.Getpid())
		case "PORTS":
			ports := cmdtest.FreePorts(t, 3)
			words[i] = fmt.Sprintf("%d,%d,%d", ports[0], ports[1], ports[2])
		case "SERVERS":
			out, _ := r.zooctl("cluster", "env").Output()
			words[i] = regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(string(out))
		}
	}

	if spec.Has(s.command, spec.ShellOnly) {
		words = []string{"shell", "-c", shell.Quote(words)}
	}
	return r.zooctl(words...)
}

// This test runs each command with JSON, YAML and text output. JSON and YAML must parse, and text must fit an 80-column
// terminal. Each format uses its own ensemble, because a command such as "create" would fail if it ran twice.
func TestEveryCommandPrintsValidJSONAndYAML(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	inJSON, inYAML, inText := newTourRunner(t), newTourRunner(t), newTourRunner(t)

	help, _ := inText.zooctl("help", "output").Output()
	_, list, _ := strings.Cut(string(help), "for each event:\n\n")
	list, _, _ = strings.Cut(list, "\n\n")
	streams := strings.Split(strings.Join(strings.Fields(list), " "), ", ")

	var documents []any
	for _, s := range stops(tour()) {
		t.Run(s.name, func(t *testing.T) {
			name := s.name
			if slices.Contains(s.args, "--follow") {
				name += " --follow"
			}
			stream := slices.Contains(streams, name)
			asJSON, asYAML := inJSON.command(t, s, "json"), inYAML.command(t, s, "yaml")

			var formats sync.WaitGroup
			defer formats.Wait()
			formats.Go(func() {
				out := output(t, s, asJSON)
				d := json.NewDecoder(bytes.NewReader(out))
				d.UseNumber()
				documents = append(documents, checkDocuments(t, "JSON", out, d.Decode, stream)...)
			})
			formats.Go(func() {
				out := output(t, s, asYAML)
				checkDocuments(t, "YAML", out, yaml.NewDecoder(bytes.NewReader(out)).Decode, stream)
			})

			checkFitsTheWindow(t, s, inText.command(t, s, "text"))
		})
	}

	t.Run("PyYAML reads the same data", func(t *testing.T) { checkWithPyYAML(t, documents) })
}

// output runs c and returns its stdout. If the command would run forever (s.endless), it receives SIGINT as soon as it
// prints something.
func output(t *testing.T, s stop, c *exec.Cmd) []byte {
	messages, _ := os.Create(filepath.Join(c.Dir, "stderr")) // use a file, because the background process of 'lock hold' would keep a pipe open
	defer messages.Close()
	c.Stderr = messages

	pipe, _ := c.StdoutPipe()
	if !assert.NoError(t, c.Start(), "starting %q", c.Args[1:]) {
		return nil
	}

	r := bufio.NewReader(pipe)
	if s.endless {
		r.Peek(1)
		c.Process.Signal(os.Interrupt)
	}
	out, _ := io.ReadAll(r)
	c.Wait()

	stderr, _ := os.ReadFile(messages.Name())
	assert.Contains(t, []int{0, 1, 75, 130}, ptytest.Status(c.ProcessState),
		"exit code of %q; if the command needs other arguments, list it in cmd/internal/e2e/tour_unix_test.go; stderr: %s", c.Args[1:], stderr)
	return out
}

// checkDocuments decodes and returns the JSON or YAML documents in a command's output. It fails the test if there is
// more than one document, unless the stream argument is true.
func checkDocuments(t *testing.T, format string, out []byte, decode func(any) error, stream bool) (all []any) {
	for {
		var document any
		err := decode(&document)
		if err == io.EOF {
			break
		}
		if _, text := document.(string); err != nil || text || (len(all) > 0 && !stream) {
			t.Errorf("want one structured %s document, or several from a streaming command; got (error %v):\n%s", format, err, out)
			break
		}
		all = append(all, document)
	}

	for _, m := range regexp.MustCompile(`"(\w+)":-?\d{16,}[,}]`).FindAllSubmatch(out, -1) {
		assert.Contains(t, string(out), string(m[1])+"_hex", "%s needs a hexadecimal form, because jq rounds large numbers", m[0])
	}
	return all
}

func checkFitsTheWindow(t *testing.T, s stop, c *exec.Cmd) {
	// The following commands print events or shell code, so their lines may be wider than the terminal.
	whole := []string{"cluster logs", "cluster env", "lock hold", "plan", "apply", "diff", "admin"}
	if s.endless || slices.Contains(whole, s.name) {
		output(t, s, c)
		return
	}
	c.Path, c.Args = "/bin/sh", append([]string{"sh", "-c", `"$@" 2>/dev/null; echo the-end; read -r line`, "sh"}, c.Args...)
	w := ptytest.Start(t, c)
	w.Until("the end", func() bool { return strings.Contains(w.Seen(), "the-end") })
	for line := range strings.Lines(w.Seen()) {
		assert.LessOrEqual(t, render.Width(line), 80, "width of %q", line)
	}
}

const compareInPython = `
import json, sys, yaml
for want, text in json.load(sys.stdin):
    got = yaml.safe_load(text)
    if got != want:
        print(ascii(want), "is read as", ascii(got))
`

func checkWithPyYAML(t *testing.T, documents []any) {
	python := testkind.PythonWithYAML(t)
	const ambiguous = "no|ON|y|~||=|<<|12:30|1:2:3.5|1_000|0o7|017|0x_f|0b1|1.|._|1e3|.NaN|2001-01-01|2001-1-1 1:02:03 +1|a\n\tb\n\n|a \nb|\u0085|\ufeff|😀|- a|? "
	for text := range strings.SplitSeq(ambiguous, "|") {
		documents = append(documents, map[string]any{text: []any{text, 1e-7, 1e21}})
	}

	var pairs [][2]any
	for _, document := range documents {
		var text strings.Builder
		require.NoError(t, (render.Printer{Out: &text, Format: "yaml"}).Print(render.Silent{Value: document}))
		pairs = append(pairs, [2]any{document, text.String()})
	}

	input, _ := json.Marshal(pairs)
	c := exec.Command(python, "-c", compareInPython)
	c.Stdin = bytes.NewReader(input)
	out, err := c.CombinedOutput()
	assert.NoError(t, err, "running Python")
	assert.Empty(t, string(out), "differences reported by PyYAML")
}
