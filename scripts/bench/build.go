package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

const module = "github.com/zooctl/zooctl"

// buildProgram compiles pkg into dir, with -trimpath and without cgo, and returns the path of the executable.
func buildProgram(ctx context.Context, dir, pkg string) (string, error) {
	return buildAs(ctx, filepath.Join(dir, path.Base(pkg)), pkg)
}

func buildAs(ctx context.Context, exe, pkg string, flags ...string) (string, error) {
	linked := exe + ".linked"
	if _, err := goTool(ctx, slices.Concat([]string{"build", "-trimpath", "-o", linked}, flags, []string{pkg})...); err != nil {
		return "", err
	}
	return install(linked, exe)
}

// install copies a program to exe, as a package manager would. The linker leaves its output fragmented in the
// page cache, which would add 2 ms to each start of zooctl but not to the installed programs it is compared
// with.
func install(from, exe string) (string, error) {
	program, err := os.ReadFile(from)
	if err != nil {
		return "", err
	}
	syscall.ForkLock.RLock() // a child that inherited the open file would cause ETXTBSY
	defer syscall.ForkLock.RUnlock()
	return exe, os.WriteFile(exe, program, 0o700) //nolint:gosec // it is a program
}

// buildWithLibraries is like buildProgram, but adds a blank import of every library that zooctl imports. Go
// initializes them at each start, so the executable's startup time is a lower bound for any program that uses
// those libraries.
func buildWithLibraries(ctx context.Context, dir, pkg string) (string, error) {
	imports, err := goTool(ctx, "list", "-deps", "-f", `{{if .Module}}{{if .Module.Main}}{{join .Imports "\n"}}{{end}}{{end}}`, module+"/cmd/zooctl")
	if err != nil {
		return "", err
	}

	source := []byte("package main\nimport \"runtime/debug\"\n")
	for _, library := range slices.Compact(slices.Sorted(strings.FieldsSeq(imports))) {
		if !strings.HasPrefix(library, module) {
			source = fmt.Appendf(source, "import _ %q\n", library)
		}
	}
	source = append(source, "func init() { debug.SetGCPercent(200) }\n"...) // like zooctl, to avoid a garbage collection at startup

	folder, err := goTool(ctx, "list", "-f", "{{.Dir}}", pkg)
	if err != nil {
		return "", err
	}
	exe := filepath.Join(dir, path.Base(pkg)+"-with-libraries")
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(folder, "libraries.go"): exe + ".go"}})
	if err := errors.Join(err, os.WriteFile(exe+".go", source, 0o600), os.WriteFile(exe+".json", overlay, 0o600)); err != nil {
		return "", err
	}

	return buildAs(ctx, exe, pkg, "-overlay", exe+".json")
}

// goTool runs the go command and returns its output.
func goTool(ctx context.Context, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "CGO_ENABLED=0"), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s %s: %w: %s", args[0], args[len(args)-1], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(bytes.TrimSpace(out)), nil
}
