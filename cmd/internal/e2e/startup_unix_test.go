//go:build unix

package e2e_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestPackageInitializationAllocatesLittle limits the work done before main, because process startup dominates the
// run time of short commands such as get.
func TestPackageInitializationAllocatesLittle(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	const module = "github.com/zooctl/zooctl/"
	program := filepath.Join(t.TempDir(), "zooctl")
	out, err := exec.Command("go", "build", "-ldflags=-w", "-o", program, module+"cmd/zooctl").CombinedOutput()
	require.NoError(t, err, "go build: %s", out)

	binary, err := os.ReadFile(program)
	require.NoError(t, err)
	// Cobra imports text/template, but zooctl executes no templates, so the linker should drop that code.
	if bytes.Contains(binary, []byte("text/template.(*state).evalField")) {
		t.Error("the linker keeps all exported methods, because something looks up methods by name: see -ldflags=-dumpdep")
	}

	version := exec.Command(program, "version")
	version.Env = []string{"GODEBUG=inittrace=1"}
	trace, err := version.CombinedOutput()
	require.NoError(t, err, "zooctl version: %s", trace)

	const maxPerPackage, maxTotal = 100, 2800
	total := 0
	for line := range strings.Lines(string(trace)) {
		var pkg string
		var at, clock float64
		var size, allocations int
		if _, err := fmt.Sscanf(line, "init %s @%f ms, %f ms clock, %d bytes, %d allocs", &pkg, &at, &clock, &size, &allocations); err != nil {
			continue
		}
		if total += allocations; strings.HasPrefix(pkg, module) && allocations > maxPerPackage {
			t.Errorf("%s allocates %d times before main, want at most %d; use sync.OnceValue", pkg, allocations, maxPerPackage)
		}
	}

	assert.Positive(t, total, "allocations before main:\n%s", trace)
	assert.LessOrEqual(t, total, maxTotal, "allocations before main:\n%s", trace)
}
