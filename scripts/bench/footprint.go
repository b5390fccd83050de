package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// footprint is the resource use of a job runner, such as xargs or 'zooctl lock run', and its helper
// processes. It excludes the jobs themselves. Memory is in bytes: RSS counts a shared page once per process,
// and PSS once in total.
type footprint struct {
	processes, threads int
	rss, pss           int64
}

// waitingJob is a job that runs until the file "enough" exists. The jobEnvMarker environment variable
// distinguishes it from helper processes.
var waitingJob = []string{"env", jobEnvMarker, "sh", "-c", `echo >> running; until [ -e enough ]; do sleep 0.1; done`}

const jobEnvMarker = "BENCH_JOB=1"

// workerFootprints renders the footprints of programs that run 20 jobs at a time.
func (b *testbed) workerFootprints(ctx context.Context) (string, error) {
	const slots = 20
	n := strconv.Itoa(slots)
	err := errors.Join(b.submitItems(ctx, slots, "queue", "push", "/weight-queue"), b.submitItems(ctx, slots, "pool", "submit", "/weight-pool"))
	if err != nil {
		return "", err
	}
	return b.footprintTable(ctx, "while "+n+" jobs run", slots, []command{
		{title: "`xargs -P " + n + "`", argv: []string{"xargs", "-n", "1", "-P", n}},
		{title: "`queue work -j " + n + "`", argv: b.zooctlArgv("queue", "work", "/weight-queue", "-j", n, "--")},
		{title: "`pool worker -j " + n + "`", argv: b.zooctlArgv("pool", "worker", "/weight-pool", "-j", n, "--")},
	})
}

// footprintTable runs waitingJob under each command, and renders each footprint once the given number of jobs
// has started.
func (b *testbed) footprintTable(ctx context.Context, heading string, jobs int, commands []command) (string, error) {
	text := "| " + heading + " | processes | threads | RSS | PSS |\n|---|---|---|---|---|\n"
	for _, c := range commands {
		w, err := b.measureFootprint(ctx, jobs, c.argv)
		if err != nil {
			return "", fmt.Errorf("%s: %w", c.title, err)
		}
		text += fmt.Sprintf("| %s | %d | %d | %d MiB | %d MiB |\n", c.title, w.processes, w.threads, w.rss>>20, w.pss>>20)
	}
	return text, nil
}

func (b *testbed) measureFootprint(ctx context.Context, jobs int, argv []string) (w footprint, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, ensembleTimeout, errors.New("timed out waiting for the jobs to start"))
	defer cancel()

	cmd := b.command(ctx, append(argv[:len(argv):len(argv)], waitingJob...)...)
	cmd.Stdin = itemLines(jobs)
	if cmd.Dir, err = os.MkdirTemp(b.dir, "weight"); err != nil {
		return w, err
	}
	if err := cmd.Start(); err != nil {
		return w, err
	}
	defer func() {
		err = errors.Join(err, os.WriteFile(filepath.Join(cmd.Dir, "enough"), nil, 0o600))
		stopWorker(cmd)
		err = withStderr(cmd, err)
	}()

	for started := 0; started < jobs; {
		lines, _ := os.ReadFile(filepath.Join(cmd.Dir, "running")) // each job appends one byte; the file is missing until the first job starts
		started = len(lines)
		if err := pause(ctx, 300*time.Millisecond); err != nil { // also pause after the last job has started, for helper processes that start late
			return w, err
		}
	}

	err = w.add(cmd.Process.Pid)
	return w, err
}

// add adds a process and its descendants, unless it is a job.
func (f *footprint) add(pid int) error {
	proc := fmt.Sprintf("/proc/%d/", pid)
	if env, _ := os.ReadFile(proc + "environ"); bytes.Contains(env, []byte(jobEnvMarker)) {
		return nil
	}

	memory, err := os.ReadFile(proc + "smaps_rollup")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(memory)) {
		var name string
		var kB int64
		switch _, _ = fmt.Sscan(line, &name, &kB); name { // the first line is a heading
		case "Rss:":
			f.rss += kB << 10
		case "Pss:":
			f.pss += kB << 10
		}
	}

	threads, _ := filepath.Glob(proc + "task/*") // the pattern is well-formed
	f.processes, f.threads = f.processes+1, f.threads+len(threads)
	for _, thread := range threads {
		children, _ := os.ReadFile(thread + "/children") // the thread may have ended
		for child := range strings.FieldsSeq(string(children)) {
			pid, _ := strconv.Atoi(child) // the kernel writes numbers
			if err := f.add(pid); err != nil {
				return err
			}
		}
	}
	return nil
}
