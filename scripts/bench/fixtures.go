package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// measuredTests is the number of measured single-server tests per round. The same number of tests warms up the
// JVM first.
const measuredTests = 20

// fixtureRows are the rows of the table, in the order of the results of fixtureRound.
var fixtureRows = []string{
	"start three servers and write, in a new JVM | `TestingCluster(3)`",
	"start three servers and write, in a warm JVM | `TestingCluster(3)`",
	"set up an additional test and write | a new `TestingServer`",
	"the same, including cleanup | a new `TestingServer`",
	"set up an additional test, without a client | a new `TestingServer`",
}

// measureFixtures compares the startup time of zooctl's JUnit extension with that of Curator's test servers,
// and tracks resource use over 10,000 tests.
func measureFixtures(ctx context.Context, o *options, stderr io.Writer) (string, error) {
	dir, err := os.MkdirTemp("", "bench-fixtures")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }() // best effort

	zooctl := o.zooctl
	if zooctl == "" {
		if zooctl, err = buildProgram(ctx, dir, module+"/cmd/zooctl"); err != nil {
			return "", err
		}
	}

	classes := dir + ":.cache/curator/*:.cache/fixture-jars/*"
	javac := exec.CommandContext(ctx, "javac", "-nowarn", "-XDstringConcat=inline", "-d", dir, "-cp", classes, "-sourcepath", "localcluster/java/src/main/java", "scripts/bench/fixtures/Fixtures.java")
	if output, err := javac.CombinedOutput(); err != nil {
		return "", fmt.Errorf("javac: %w: %s", err, bytes.TrimSpace(output))
	}

	var times [3][5][]float64 // indexed by fixture (zooctl, Curator, none), row and round
	for round := range o.rounds {
		ours, err1 := fixtureRound(ctx, zooctl, classes, "three", "one")
		alone, err2 := roundWithoutFixture(ctx, classes)
		theirs, err3 := fixtureRound(ctx, zooctl, classes, "TestingCluster", "TestingServer")
		if err := errors.Join(err1, err2, err3); err != nil {
			return "", err
		}

		for side, got := range [][]float64{ours, theirs, alone} {
			for row, v := range got {
				times[side][row] = append(times[side][row], v)
			}
		}
		fmt.Fprintf(stderr, "round %d of %d is measured\n", round+1, o.rounds)
	}

	text := fmt.Sprintf("%s; fsync off for zooctl and on for Curator (their defaults); rounds: %d.\n\n| | compared with | zooctl | Curator | times as fast | client only | Curator ÷ client only |\n|---|---|---|---|---|---|---|\n", describeMachine(), o.rounds)
	for row, title := range fixtureRows {
		ours, theirs, alone := times[0][row], times[1][row], times[2][row]
		bound := "– | –"
		if alone != nil {
			bound = seconds.format(median(alone)) + " | " + formatRatio(median(ratios(theirs, alone)))
		}
		text += fmt.Sprintf("| %s | %s | %s | %s | %s |\n", title, seconds.format(median(ours)), seconds.format(median(theirs)), formatMedianRatio(theirs, ours), bound)
	}

	growth, err := measureManyTests(ctx, zooctl, dir)
	return text + "\n" + growth, err
}

// roundWithoutFixture runs the tests of fixtureRound on a server that is already running, to measure the time
// that the client alone needs. It omits the last row, which involves no client.
func roundWithoutFixture(ctx context.Context, classes string) ([]float64, error) {
	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1})
	if err != nil {
		return nil, err
	}
	rows, err := fixtureRound(ctx, "", classes, status.Servers[0], status.Servers[0])
	if err := errors.Join(err, cluster.Down(ctx, false)); err != nil {
		return nil, err
	}
	return rows[:len(rows)-1], nil
}

// fixtureRound runs tests in a new JVM and returns a time in seconds for each of fixtureRows. The last two
// arguments tell Fixtures.java which three-server and which single-server fixture to use.
func fixtureRound(ctx context.Context, zooctl, classes, three, one string) ([]float64, error) {
	jvm, err := startExternalClient(ctx, "env", "ZOOCTL_BIN="+zooctl, "java", "-cp", classes, "Fixtures")
	if err != nil {
		return nil, err
	}

	var toReady, toWrite, whole []float64
	for i := range 4 + 2*measuredTests {
		kind := one
		if i < 4 {
			kind = three
		}
		var ready, write, end float64
		if err := jvm.runMeasurement(kind, &ready, &write, &end); err != nil {
			return nil, err
		}
		toReady, toWrite, whole = append(toReady, ready), append(toWrite, write), append(whole, write+end)
	}
	jvm.stop()

	const warm = 4 + measuredTests
	return []float64{toWrite[0], median(toWrite[1:4]), median(toWrite[warm:]), median(whole[warm:]), median(toReady[warm:])}, nil
}

// measureManyTests runs tests through 'cluster control' on three servers, and reports peak resource use. Each
// test adds a fault rule and writes a znode.
func measureManyTests(ctx context.Context, zooctl, dir string) (string, error) {
	mark := "TMPDIR=" + dir // inherited by the servers, so that updatePeak can find their processes
	control, err := startExternalClient(ctx, "env", mark, zooctl, "cluster", "control")
	if err != nil {
		return "", err
	}
	defer control.stop()

	replies := json.NewDecoder(control.out)
	var reply struct {
		Scope   int
		Connect string
		Error   any
	}
	call := func(format string, args ...any) {
		if err == nil {
			_, err = fmt.Fprintf(control.in, `{"id":1,`+format+"}\n", args...)
		}
		if err == nil {
			err = replies.Decode(&reply)
		}
		if err == nil && reply.Error != nil {
			err = fmt.Errorf("cluster control: %v", reply.Error)
		}
	}

	err = replies.Decode(&reply)
	call(`"op":"up","size":3`)

	var highest peakResources
	text := "| peak after this many tests | memory of `cluster control` | its descriptors | memory of the three servers and their supervisor | their descriptors |\n|---|---|---|---|---|\n"
	for test := 1; test <= 10_000 && err == nil; test++ {
		call(`"op":"open","ensemble":1`)
		call(`"op":"fault","scope":%d,"rule":"delay 1ms create /first"`, reply.Scope)
		if err == nil {
			err = createTestZnode(ctx, reply.Connect)
		}
		call(`"op":"close","scope":%d`, reply.Scope)
		if err == nil && test%100 == 0 {
			err = highest.updatePeak(mark, control.cmd.Process.Pid)
		}

		if test == 100 || test == 1000 || test%5000 == 0 {
			text += fmt.Sprintf("| %s | %s | %d | %s | %d |\n", formatCount(float64(test)),
				memoryUse.format(float64(highest.memory[0])), highest.descriptors[0], memoryUse.format(float64(highest.memory[1])), highest.descriptors[1])
		}
	}
	return text, err
}

func createTestZnode(ctx context.Context, connect string) error {
	servers, chroot, err := ops.ParseServers(connect)
	if err != nil {
		return err
	}
	conn, err := ops.Dial(ctx, ops.Config{Servers: servers, Chroot: chroot})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // closing the scope also expires the session
	_, err = conn.Create(ctx, "/first", nil, ops.CreateOptions{})
	return err
}

// peakResources holds peak resource use. Index 0 is 'cluster control', and index 1 is the total of the processes
// that it started.
type peakResources struct{ memory, descriptors [2]int64 }

// updatePeak samples all processes that have mark in their environment, and updates the peaks in r. pid
// identifies 'cluster control'.
func (r *peakResources) updatePeak(mark string, pid int) error {
	var memory, descriptors [2]int64
	for _, p := range testproc.WithEnvironment(mark) {
		column, proc := 1, fmt.Sprint("/proc/", p.PID)
		if p.PID == pid {
			column = 0
		}

		smaps, err := os.ReadFile(filepath.Join(proc, "smaps_rollup"))
		if err != nil {
			return err
		}
		pss, err := sumPSS(smaps, "")
		if err != nil {
			return err
		}
		open, err := os.ReadDir(filepath.Join(proc, "fd"))
		if err != nil {
			return err
		}

		memory[column] += pss
		descriptors[column] += int64(len(open))
	}

	for i := range memory {
		r.memory[i], r.descriptors[i] = max(r.memory[i], memory[i]), max(r.descriptors[i], descriptors[i])
	}
	return nil
}
