//go:build unix

package cmd

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestProgramDoesLittleBeforeMain: most of the time of a command like get is the start of the process.
func TestProgramDoesLittleBeforeMain(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "zooctl")
	if out, err := exec.Command("go", "build", "-ldflags=-w", "-o", program, module+"cmd/zooctl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	binary, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	// Cobra refers to templates, but we run none.
	if bytes.Contains(binary, []byte("text/template.(*state).evalField")) {
		t.Error("the linker keeps all exported methods, because something looks up methods by name: see -ldflags=-dumpdep")
	}
	version := exec.Command(program, "version")
	version.Env = []string{"GODEBUG=inittrace=1"}
	trace, err := version.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, trace)
	}
	const mostOfOurs, mostInAll = 100, 2500
	inAll := 0
	for line := range strings.Lines(string(trace)) {
		var pkg string
		var at, clock float64
		var size, allocations int
		if _, err := fmt.Sscanf(line, "init %s @%f ms, %f ms clock, %d bytes, %d allocs", &pkg, &at, &clock, &size, &allocations); err != nil {
			continue
		}
		if inAll += allocations; strings.HasPrefix(pkg, module) && allocations > mostOfOurs {
			t.Errorf("%s allocates %d times before main: use sync.OnceValue", pkg, allocations)
		}
	}
	if inAll == 0 || inAll > mostInAll {
		t.Errorf("all packages allocate %d times before main, want 1 to %d:\n%s", inAll, mostInAll, trace)
	}
}
