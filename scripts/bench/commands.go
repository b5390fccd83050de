package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// command is a measured command with its wall times in seconds.
type command struct {
	title string
	argv  []string
	want  string // what it must print, or contain
	exact bool
	runs  int
	times []float64
}

// zkCliRuns limits the runs of zkCli.sh, each of which starts a JVM.
const zkCliRuns = 9

// testbed is an embedded ensemble for commands.
type testbed struct {
	dir     string // for their files
	zooctl  string // the program
	servers string
	conn    *zk.Conn
}

// onBed calls measure with a bed, which is gone afterwards.
func onBed(ctx context.Context, measure func(b *testbed) ([]command, error)) (_ []command, err error) {
	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	zooctl, err := build(ctx, dir, "github.com/zooctl/zooctl/cmd/zooctl")
	if err != nil {
		return nil, err
	}
	e, err := start(ctx, embedded, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, e.down()) }()
	c, err := connect(ctx, e.Servers[0])
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return measure(&testbed{dir, zooctl, strings.Join(e.Servers, ","), c})
}

// measureCommands runs commands in turn.
func measureCommands(ctx context.Context, o *options, talk io.Writer, b *testbed) ([]command, error) {
	small, err := build(ctx, b.dir, "github.com/zooctl/zooctl/scripts/bench/small")
	if err != nil {
		return nil, err
	}
	value := strings.Repeat("v", valueSize)
	for path, data := range map[string]string{"/bench-get": value, "/bench-lock": ""} {
		if err := create(b.conn, path, []byte(data)); err != nil {
			return nil, err
		}
		if _, err := b.conn.Sync(path); err != nil {
			return nil, err
		}
	}
	cmds := []command{
		{title: "smallest Go program on go-zookeeper: connect, get, print", argv: []string{small, b.servers, "/bench-get"}, want: value, exact: true, runs: o.runs},
		{title: "`zooctl get`", argv: []string{b.zooctl, "-z", b.servers, "get", "/bench-get"}, want: value, exact: true, runs: o.runs},
		{title: "`zooctl lock run` of a free lock, with `true` as the command", argv: []string{b.zooctl, "-z", b.servers, "lock", "run", "/bench-lock", "--", "true"}, exact: true, runs: o.runs},
	}
	if script := zkCli(o.dist); script != "" {
		cmds = append(cmds, command{title: "`zkCli.sh get`", argv: []string{script, "-server", b.servers, "get", "/bench-get"}, want: value, runs: min(zkCliRuns, o.runs)})
	} else {
		fmt.Fprintln(talk, "there is no zkCli.sh, so it is not measured")
	}
	env := append(os.Environ(), "HOME="+b.dir, "XDG_STATE_HOME="+b.dir, "XDG_CONFIG_HOME="+b.dir, "ZOO_LOG_DIR="+b.dir)
	return cmds, runAll(ctx, cmds, b.dir, env)
}

// build makes the program of a package in dir, and returns its path.
func build(ctx context.Context, dir, pkg string) (string, error) {
	exe := filepath.Join(dir, path.Base(pkg))
	out, err := exec.CommandContext(ctx, "go", "build", "-trimpath", "-o", exe, pkg).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build %s: %w: %s", pkg, err, bytes.TrimSpace(out))
	}
	return exe, nil
}

// runAll runs the commands in turn: first, second, …, first, second, …
func runAll(ctx context.Context, cmds []command, dir string, env []string) error {
	const warm = 2 // of the file cache; not counted
	for i := range slices.Max(runsOf(cmds)) + warm {
		for j := range cmds {
			c := &cmds[j]
			if i >= c.runs+warm {
				continue
			}
			took, err := c.run(ctx, dir, env)
			if err != nil {
				return err
			}
			if i >= warm {
				c.times = append(c.times, took.Seconds())
			}
		}
	}
	return nil
}

func runsOf(cmds []command) []int {
	var all []int
	for _, c := range cmds {
		all = append(all, c.runs)
	}
	return all
}

// run runs the command once, from its start to its end, and checks its answer.
func (c *command) run(ctx context.Context, dir string, env []string) (time.Duration, error) {
	var out, talk bytes.Buffer
	cmd := exec.CommandContext(ctx, c.argv[0], c.argv[1:]...)
	cmd.Dir = dir
	cmd.Env = env
	cmd.Stdout = &out
	cmd.Stderr = &talk
	began := time.Now()
	err := cmd.Run()
	took := time.Since(began)
	line := strings.Join(append([]string{filepath.Base(c.argv[0])}, c.argv[1:]...), " ")
	if err != nil {
		return 0, fmt.Errorf("%s: %w: %s", line, err, bytes.TrimSpace(talk.Bytes()))
	}
	if got := out.String(); (c.exact && got != c.want) || !strings.Contains(got, c.want) {
		return 0, fmt.Errorf("%s printed %q", line, got)
	}
	return took, nil
}

// zkCli returns the client that comes with Apache ZooKeeper, or "".
func zkCli(dist string) string {
	for _, dir := range []string{dist, os.Getenv("ZOOKEEPER_HOME"), "/usr/share/zookeeper"} {
		if script := filepath.Join(dir, "bin", "zkCli.sh"); dir != "" && isFile(script) {
			if abs, err := filepath.Abs(script); err == nil {
				return abs
			}
		}
	}
	return ""
}

// commandTable renders the wall times and their ratios to the first command, which
// are ratios of runs that came one after the other. There is none without commands.
func commandTable(cmds []command) string {
	if len(cmds) == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\nWhole commands on the embedded ensemble, from start to exit, medians of %d runs in turn (%d of `zkCli.sh`):\n\n", cmds[0].runs, min(zkCliRuns, cmds[0].runs))
	b.WriteString("| command | wall time | to the smallest program | longer than it |\n|---|---|---|---|\n")
	for i, c := range cmds {
		fmt.Fprintf(&b, "| %s | %s |", c.title, seconds.format(median(c.times)))
		if i == 0 {
			b.WriteString(" 1 | – |\n")
			continue
		}
		var ratios, more []float64
		for j, t := range c.times {
			ratios, more = append(ratios, t/cmds[0].times[j]), append(more, t-cmds[0].times[j])
		}
		fmt.Fprintf(&b, " **%s** | %s |\n", number(median(ratios)), seconds.format(median(more)))
	}
	return b.String()
}
