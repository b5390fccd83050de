package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// command is a command line to benchmark. It also collects the wall time of each run, in seconds.
type command struct {
	title string
	argv  []string
	stdin string
	want  string // expected output; a substring unless exact is set
	exact bool
	runs  int
	times []float64
}

// zkCliRuns limits the runs of zkCli.sh, each of which starts a JVM.
const zkCliRuns = 5

// testbed is an embedded ensemble and a scratch directory for benchmarking commands.
type testbed struct {
	dir     string // scratch directory
	zooctl  string // path of the executable
	servers string
	conn    *zk.Conn
}

// withTestbed returns a measurement that sets up a testbed, calls measure and cleans up.
func withTestbed(measure func(context.Context, *options, io.Writer, *testbed) (string, error)) measurement {
	return func(ctx context.Context, o *options, stderr io.Writer) (_ string, err error) {
		dir, err := os.MkdirTemp("", "zooctl-bench-")
		if err != nil {
			return "", err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

		zooctl, err := o.installZooctl(ctx, dir)
		if err != nil {
			return "", err
		}

		e, err := startEnsemble(ctx, engineEmbedded, "")
		if err != nil {
			return "", err
		}
		defer func() { err = errors.Join(err, e.down()) }()

		c, err := connect(ctx, e.Servers[0])
		if err != nil {
			return "", err
		}
		defer c.Close()

		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return measure(ctx, o, stderr, &testbed{dir, zooctl, strings.Join(e.Servers, ","), c})
	}
}

// environment returns an environment that isolates commands from the user's configuration and state.
func (b *testbed) environment() []string {
	return append(os.Environ(), "HOME="+b.dir, "XDG_STATE_HOME="+b.dir, "XDG_CONFIG_HOME="+b.dir, "ZOO_LOG_DIR="+b.dir, "ETCDCTL_API=3")
}

// installZooctl installs the zooctl executable in dir and returns its path. It builds zooctl unless -zooctl is set.
func (o *options) installZooctl(ctx context.Context, dir string) (string, error) {
	if o.zooctl != "" {
		return install(o.zooctl, filepath.Join(dir, "zooctl"))
	}
	return buildProgram(ctx, dir, module+"/cmd/zooctl")
}

// runInterleaved times all runs of the commands in round-robin order, so that changes in machine load affect
// them equally.
func runInterleaved(ctx context.Context, cmds []command, dir string, env []string) error {
	const warm = 2 // unmeasured runs that warm the file cache
	limit := slices.MaxFunc(cmds, func(a, b command) int { return a.runs - b.runs }).runs
	for i := range limit + warm {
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

// run runs the command once, checks its output and returns its wall time.
func (c *command) run(ctx context.Context, dir string, env []string) (time.Duration, error) {
	var out, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.argv[0], c.argv[1:]...)
	cmd.Dir = dir
	cmd.Env = env
	cmd.Stdout = &out
	cmd.Stderr = &stderr
	if c.stdin != "" {
		cmd.Stdin = strings.NewReader(c.stdin)
	}

	began := time.Now()
	err := cmd.Run()
	took := time.Since(began)
	line := strings.Join(append([]string{filepath.Base(c.argv[0])}, c.argv[1:]...), " ")
	if err != nil {
		return 0, fmt.Errorf("%s: %w: %s", line, err, bytes.TrimSpace(stderr.Bytes()))
	}
	if got := out.String(); (c.exact && got != c.want) || !strings.Contains(got, c.want) {
		return 0, fmt.Errorf("%s printed %q", line, got)
	}
	return took, nil
}

var errNoZkCli = errors.New("zkCli.sh not found; specify the Apache ZooKeeper directory with -dist")

// findZkCli returns the path of Apache's zkCli.sh, or "" if it is not found.
func findZkCli(dist string) string {
	for _, dir := range []string{dist, os.Getenv("ZOOKEEPER_HOME"), "/usr/share/zookeeper"} {
		if script := filepath.Join(dir, "bin", "zkCli.sh"); dir != "" && isFile(script) {
			if abs, err := filepath.Abs(script); err == nil {
				return abs
			}
		}
	}
	return ""
}
