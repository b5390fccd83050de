package mutants

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// A builder builds test programs. It builds the original of each package once, for all of its mutants.
type builder struct {
	t         *testing.T // owns the files that the mutants share
	cutoff    string     // the program in ./cutoff
	originals sync.Map   // maps a package to a func() (original, error)
}

// A program is the executable with the tests of a package.
type program struct {
	file    string
	goflags string // GOFLAGS for the programs that its tests build
}

// An original is the build of a package's tests without a mistake.
type original struct {
	program
	archives string // the file that lists its compiled packages for cutoff
}

func newBuilder(t *testing.T) *builder {
	b := &builder{t: t, cutoff: filepath.Join(t.TempDir(), "cutoff")}
	must.Get(b.goCommand("build", "-o", b.cutoff, "./scripts/e2e/mutants/cutoff"))(t)
	return b
}

func (b *builder) original(pkg string) (original, error) {
	build, _ := b.originals.LoadOrStore(pkg, sync.OnceValues(func() (original, error) { return b.buildOriginal(pkg) }))
	return build.(func() (original, error))()
}

func (b *builder) buildOriginal(pkg string) (original, error) {
	dir := b.t.TempDir()
	file, err := b.link(dir, pkg)
	if err != nil {
		return original{}, err
	}

	list, err := b.goCommand("list", "-test", "-deps", "-export", "-f", `{{if ne .Name "main"}}{{.ImportPath}}={{.Export}}{{end}}`, pkg)
	if err != nil {
		return original{}, err
	}

	o := original{program{file, os.Getenv("GOFLAGS")}, filepath.Join(dir, "archives")}
	return o, os.WriteFile(o.archives, list, 0o600)
}

// mutate builds the tests of pkg with source in place of file.
func (b *builder) mutate(t *testing.T, pkg string, o original, file, source string) (program, error) {
	// t.TempDir would put the promise into the path. Its punctuation could break a test that runs its own executable.
	dir := must.Get(os.MkdirTemp("", "mutant"))(t)
	t.Cleanup(func() { os.RemoveAll(dir) })

	changed, overlay := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(changed, []byte(source), 0o600))
	replacements := map[string]map[string]string{"Replace": {file: changed}}
	require.NoError(t, os.WriteFile(overlay, must.Get(json.Marshal(replacements))(t), 0o600))

	toolexec := fmt.Sprintf("'%s' '%s' '%s'", b.cutoff, o.archives, changed)
	executable, err := b.link(dir, pkg, "-overlay", overlay, "-toolexec", toolexec)
	return program{executable, o.goflags + " '-overlay=" + overlay + "'"}, err
}

// link builds the tests of pkg in dir, and returns the name of the executable.
func (b *builder) link(dir, pkg string, flags ...string) (string, error) {
	file := filepath.Join(dir, path.Base(pkg)+".test")
	args := append([]string{"test", "-c", "-ldflags=-s -w", "-o", file}, flags...)
	_, err := b.goCommand(append(args, pkg)...)
	return file, err
}

func (b *builder) goCommand(args ...string) ([]byte, error) {
	cmd := exec.CommandContext(b.t.Context(), "go", args...)
	cmd.Dir = repository

	output, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", args[0], err, output)
	}
	return output, nil
}
