//go:build linux

package suites

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/internal/testproc"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// example is what a section of docs/testing.md shows: files, and the line that runs them.
type example struct {
	name  string
	files map[string]string
	line  string
}

var fence = regexp.MustCompile("(?s)(?:`([^`\n]+)`:\n\n)?```(\\w+)\n(.*?)```")

// examples reads the page. Only the sections of languages have files.
func examples(t *testing.T) []example {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(repository(t), "docs/testing.md"))
	if err != nil {
		t.Fatal(err)
	}
	var all []example
	for _, section := range strings.Split(string(page), "\n## ")[1:] {
		name, _, _ := strings.Cut(section, "\n")
		e := example{name: name, files: map[string]string{}}
		for _, block := range fence.FindAllStringSubmatch(section, -1) {
			if file := block[1]; file != "" {
				e.files[file] = block[3]
			} else if block[2] == "sh" {
				e.line = strings.TrimSpace(block[3])
			}
		}
		if len(e.files) == 0 || e.line == "" {
			t.Errorf("the section %s has no complete example", name)
		}
		all = append(all, e)
	}
	return all
}

// TestSuitesOfTheTestingPage runs the examples of docs/testing.md as they are there. Then it kills each
// half-way, after which no process and no file is left.
func TestSuitesOfTheTestingPage(t *testing.T) {
	all := examples(t)
	if len(all) != 4 {
		t.Errorf("%d examples, want those for Go, Python, Java and Node", len(all))
	}
	testkind.Target(t, "suites")
	bin := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-o", bin, "./cmd/zooctl")
	build.Dir = repository(t)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, e := range all {
		t.Run(e.name, func(t *testing.T) {
			dir := e.write(t)
			s := scene{dir: dir, argv: []string{"sh", "-c", "exec " + e.line}, env: []string{
				"PATH=" + strings.Join([]string{bin, repository(t) + "/.cache/suites/bin", os.Getenv("PATH")}, ":"),
				"NODE_PATH=" + repository(t) + "/.cache/node/node_modules", "GOFLAGS=-mod=mod -count=1", "ZOOCTL_SERVERS=",
				"XDG_STATE_HOME=" + filepath.Join(dir, "state"), "TMPDIR=" + filepath.Join(dir, "tmp"),
			}}
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			s.ctx = ctx
			if said, err := s.play(); err != nil {
				t.Fatalf("%s: %v\n%s", e.line, err, tail(said))
			}
			s.killHalfWay(t)
		})
	}
}

// write puts the files of the example into a folder. Those of Go become a module that uses this one.
func (e example) write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if _, ok := e.files["service_test.go"]; ok {
		mod, err1 := os.ReadFile(filepath.Join(repository(t), "go.mod"))
		sum, err2 := os.ReadFile(filepath.Join(repository(t), "go.sum"))
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		e.files["go.sum"] = string(sum)
		e.files["go.mod"] = strings.Replace(string(mod), "module github.com/zooctl/zooctl", "module service", 1) +
			"\nrequire github.com/zooctl/zooctl v0.0.0\nreplace github.com/zooctl/zooctl => " + repository(t) + "\n"
	}
	for name, text := range e.files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.MkdirAll(filepath.Join(dir, "tmp"), 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

// killHalfWay runs the example again, and kills the process that owns the servers once they run.
func (s scene) killHalfWay(t *testing.T) {
	t.Helper()
	played := make(chan struct{})
	go func() { // ends with the example
		_, _ = s.play() // it was killed
		close(played)
	}()
	owner := 0
	clustertest.Until(t, "a server of the example", func() bool {
		all := s.processes()
		for _, title := range all {
			if strings.HasPrefix(title, "zooctl server") {
				for pid, title := range all {
					if strings.HasPrefix(title, "zooctl cluster run") || strings.Contains(title, ".test ") {
						owner = pid
					}
				}
			}
		}
		return owner != 0
	})
	if err := syscall.Kill(owner, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-played
	left := func() []string {
		var found []string
		for _, title := range s.processes() {
			found = append(found, title)
		}
		for _, pattern := range []string{"tmp/zooctl-*", "state/zooctl/clusters/*"} {
			files, _ := filepath.Glob(filepath.Join(s.dir, pattern)) // fails for a bad pattern only
			found = append(found, files...)
		}
		return found
	}
	for end := time.Now().Add(time.Minute); len(left()) > 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("left behind: %q", left())
		}
	}
}

// processes returns the titles of the processes that have the folder of the scene in their environment.
func (s scene) processes() map[int]string {
	found := map[int]string{}
	for _, p := range testproc.WithEnvironment(s.dir) {
		if p.CommandLine != "" {
			found[p.PID] = p.CommandLine
		}
	}
	return found
}
