package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// describeMachine describes the hardware, platform and Go version.
func describeMachine() string {
	facts := []string{fmt.Sprintf("%d CPUs", runtime.NumCPU())}
	if model := cpuModel(); model != "" {
		facts[0] += " (" + model + ")"
	}
	if fs := fileSystem(os.TempDir()); fs != "" {
		facts = append(facts, "data on "+fs)
	}
	return strings.Join(append(facts, runtime.GOOS+"/"+runtime.GOARCH, runtime.Version()), "; ")
}

// describeSetup describes the machine, the Apache and Java versions, and the rounds.
func describeSetup(o *options, r *results) string {
	facts := []string{describeMachine()}
	if t := r.titles[engineApache]; t != "" {
		facts = append(facts, strings.TrimSuffix(t+" on Java "+r.javaVersion, " on Java "))
	}
	rounds := fmt.Sprintf("rounds: %d", o.rounds)
	if o.duration > 0 {
		rounds += fmt.Sprintf(", each with %v of every load", o.duration)
	}
	return strings.Join(append(facts, rounds), "; ") + "."
}

// cpuModel returns the CPU model name, or "" if it is unknown.
func cpuModel() string {
	text, _ := os.ReadFile("/proc/cpuinfo") // only Linux has it
	for line := range strings.Lines(string(text)) {
		if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// fileSystem returns the type of the file system that contains dir, or "". It is reported because fsync is
// free on an in-memory file system.
func fileSystem(dir string) string {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	b, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return ""
	}

	best, kind := "", ""
	for line := range strings.Lines(string(b)) {
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}
		at := fields[1]
		within := dir == at || strings.HasPrefix(dir, strings.TrimSuffix(at, "/")+"/")
		if within && len(at) >= len(best) { // a later mount hides an earlier one at the same place
			best, kind = at, fields[2]
		}
	}
	return kind
}

// javaVersion returns the version of the Java that localcluster starts.
func javaVersion(ctx context.Context) (string, error) {
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		if named := filepath.Join(home, "bin", "java"); isFile(named) {
			java = named
		}
	}

	out, err := exec.CommandContext(ctx, java, "-version").CombinedOutput() // java prints its version to stderr
	if err != nil {
		return "", fmt.Errorf("java -version: %w", err)
	}

	_, rest, _ := strings.Cut(string(out), `"`)
	version, _, _ := strings.Cut(rest, `"`)
	return version, nil
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
