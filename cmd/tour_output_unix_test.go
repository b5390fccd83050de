//go:build linux || darwin

package cmd_test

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
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/shell"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// tourist runs lines in a home of its own, on the local cluster "tour".
type tourist struct {
	t    *testing.T
	home string
}

func newTourist(t *testing.T) tourist {
	testkind.Slow(t)
	t.Parallel()
	home, err := os.MkdirTemp("", "zt-") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	u := tourist{t, home}
	t.Cleanup(func() {
		u.zooctl("cluster", "down", "--all").Run()
		os.RemoveAll(home)
	})
	cmdtest.WriteFile(t, filepath.Join(home, "changes.txt"), "create /together 1\n")
	if err := os.CopyFS(filepath.Join(home, "apache"), os.DirFS("../testdata/datadir/3.9/data")); err != nil {
		t.Fatal(err)
	}
	return u
}

func (u tourist) zooctl(args ...string) *exec.Cmd {
	self, _ := os.Executable()
	c := exec.Command(self, args...)
	c.Dir = u.home
	c.Env = append(cmdtest.Env(u.home), "ZOOCTL_CLUSTER=tour", "VISUAL=true", "ZOOCTL_PAGER=cat", "NO_COLOR=1")
	return c
}

func (u tourist) command(s stop, format string) *exec.Cmd {
	words := slices.Concat(strings.Fields(s.name), []string{"-o", format}, s.args)
	for i, word := range words {
		switch word {
		case "PID":
			words[i] = strconv.Itoa(os.Getpid())
		case "PORTS":
			ports := cmdtest.FreePorts(u.t, 3)
			words[i] = fmt.Sprintf("%d,%d,%d", ports[0], ports[1], ports[2])
		case "SERVERS":
			out, _ := u.zooctl("cluster", "env").Output()
			words[i] = regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(string(out))
		}
	}
	if spec.Has(s.command, spec.ShellOnly) {
		words = []string{"shell", "-c", shell.Quote(words)}
	}
	return u.zooctl(words...)
}

// output returns what a line prints to a pipe.
func (u tourist) output(s stop, format string) []byte {
	c := u.command(s, format)
	messages, _ := os.Create(filepath.Join(u.home, "stderr")) // a holder would keep a pipe open
	defer messages.Close()
	c.Stderr = messages
	pipe, _ := c.StdoutPipe()
	if err := c.Start(); err != nil {
		u.t.Fatal(err)
	}
	r := bufio.NewReader(pipe)
	if s.endless {
		r.Peek(1)
		c.Process.Signal(os.Interrupt)
	}
	out, _ := io.ReadAll(r)
	c.Wait()
	if status := ptytest.Status(c.ProcessState); !slices.Contains([]int{0, 1, 75, 130}, status) {
		said, _ := os.ReadFile(messages.Name())
		u.t.Errorf("%s ends with %d: %s", s.name, status, said)
	}
	return out
}

// checkDocuments runs the tour, and returns the documents that its commands print in a format.
func (u tourist) checkDocuments(format string, decoder func(io.Reader) func(any) error) (all []any) {
	help, _ := u.zooctl("help", "output").Output()
	_, list, _ := strings.Cut(string(help), "for each event:\n\n")
	list, _, _ = strings.Cut(list, "\n\n")
	streams := strings.Split(strings.Join(strings.Fields(list), " "), ", ")
	for _, s := range stops(tour) {
		out := u.output(s, format)
		name := s.name
		if slices.Contains(s.args, "--follow") {
			name += " --follow"
		}
		decode := decoder(bytes.NewReader(out))
		for n := 0; ; n++ {
			var document any
			err := decode(&document)
			if err == io.EOF {
				break
			}
			_, text := document.(string)
			if err != nil || text || (n > 0 && !slices.Contains(streams, name)) {
				u.t.Errorf("%s prints neither one document nor documented lines (%v):\n%s", s.name, err, out)
				break
			}
			all = append(all, document)
		}
		for _, m := range regexp.MustCompile(`"(\w+)":-?\d{16,}[,}]`).FindAllSubmatch(out, -1) {
			if !strings.Contains(string(out), string(m[1])+"_hex") {
				u.t.Errorf("%s: jq rounds %s", s.name, m[0])
			}
		}
	}
	return all
}

func TestEveryCommandPrintsYAML(t *testing.T) {
	newTourist(t).checkDocuments("yaml", func(r io.Reader) func(any) error { return yaml.NewDecoder(r).Decode })
}

const compareInPython = `
import json, sys, yaml
for want, text in json.load(sys.stdin):
    got = yaml.safe_load(text)
    if got != want:
        print(ascii(want), "is read as", ascii(got))
`

func TestEveryCommandPrintsJSON(t *testing.T) {
	documents := newTourist(t).checkDocuments("json", func(r io.Reader) func(any) error {
		d := json.NewDecoder(r)
		d.UseNumber()
		return d.Decode
	})
	t.Run("PyYAML reads the same data", func(t *testing.T) {
		python := pythonWithYAML(t)
		const ambiguous = "no|ON|y|~||=|<<|12:30|1:2:3.5|1_000|0o7|017|0x_f|0b1|1.|._|1e3|.NaN|2001-01-01|2001-1-1 1:02:03 +1|a\n\tb\n\n|a \nb|\u0085|\ufeff|😀|- a|? "
		for text := range strings.SplitSeq(ambiguous, "|") {
			documents = append(documents, map[string]any{text: []any{text, 1e-7, 1e21}})
		}
		var pairs [][2]any
		for _, document := range documents {
			var text strings.Builder
			if err := (render.Printer{Out: &text, Format: "yaml"}).Print(render.Silent{Value: document}); err != nil {
				t.Fatal(err)
			}
			pairs = append(pairs, [2]any{document, text.String()})
		}
		input, _ := json.Marshal(pairs)
		c := exec.Command(python, "-c", compareInPython)
		c.Stdin = bytes.NewReader(input)
		if out, err := c.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("%v: %s", err, out)
		}
	})
}

func pythonWithYAML(t *testing.T) string {
	for _, python := range []string{"python3", "/usr/bin/python3"} {
		if exec.Command(python, "-c", "import yaml").Run() == nil {
			return python
		}
	}
	return testkind.Program(t, "python3 with PyYAML") // skips, or fails where the tools are required
}

func TestEveryTableFitsTheWindow(t *testing.T) {
	u := newTourist(t)
	// Events and lines for sh stay whole, and the terminal wraps them.
	whole := []string{"cluster logs", "cluster env", "lock hold", "plan", "apply", "diff", "admin"}
	for _, s := range stops(tour) {
		if s.endless || slices.Contains(whole, s.name) {
			u.output(s, "text")
			continue
		}
		c := u.command(s, "text")
		c.Path, c.Args = "/bin/sh", append([]string{"sh", "-c", `"$@" 2>/dev/null; echo the-end; read -r line`, "sh"}, c.Args...)
		t.Run(s.name, func(t *testing.T) {
			w := ptytest.Start(t, c)
			w.Until("the end", func() bool { return strings.Contains(w.Seen(), "the-end") })
			for line := range strings.Lines(w.Seen()) {
				if render.Width(line) > 80 {
					t.Errorf("too wide: %s", line)
				}
			}
		})
	}
}
