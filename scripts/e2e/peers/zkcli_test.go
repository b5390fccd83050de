package peers_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// javaOf returns the "java -cp CLASSPATH" command of the ZooKeeper server with the given PID, for running Java clients
// of the same version. It removes JLine from the class path, so that zkCli prints no prompt.
func javaOf(t *testing.T, pid int) []string {
	t.Helper()
	testkind.Linux(t, "the arguments of a process are in /proc")

	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	require.NoError(t, err)
	args := strings.Split(string(b), "\x00")
	i := slices.Index(args, "-cp")
	if i < 0 || i+1 == len(args) {
		t.Fatalf("no class path in %q", args)
	}

	path := []string{"zkcli"} // the zkcli directory, whose configuration disables logging, replaces the server's configuration directory
	entries := filepath.SplitList(args[i+1])
	for _, entry := range entries[:len(entries)-1] {
		if filepath.Base(entry) != "*" {
			path = append(path, entry)
			continue
		}
		jars, err := filepath.Glob(filepath.Join(filepath.Dir(entry), "*.jar"))
		require.NoError(t, err)
		path = append(path, slices.DeleteFunc(jars, func(jar string) bool { return strings.HasPrefix(filepath.Base(jar), "jline-") })...)
	}

	return []string{args[0], "-cp", strings.Join(path, string(os.PathListSeparator))}
}

// zkCli does not mark the end of a reply, so each command is followed by endCommand, whose known reply acts as a
// delimiter.
const endCommand, endAnswer = "printwatches", "printwatches is on"

// zkCli is a running instance of Apache's command-line client. Its output is split into two channels, because it can
// print a watch event in the middle of a command's output.
type zkCli struct {
	ctx     context.Context
	stdin   io.Writer
	answers <-chan string
	events  <-chan string
}

// runZkCli feeds zkcli/commands.txt to Apache's zkCli.
func runZkCli(t *testing.T, ctx context.Context, e ensemble) (string, error) {
	commands, err := os.ReadFile("zkcli/commands.txt")
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, e.java[0], e.zkCliArgs()...)
	return e.feedZkCli(ctx, cmd, string(commands), true)
}

func (e ensemble) zkCliArgs() []string {
	return append(slices.Clone(e.java[1:]), "org.apache.zookeeper.ZooKeeperMain", "-server", e.servers)
}

// feedZkCli runs zkCli with the given commands and returns its output.
func (e ensemble) feedZkCli(ctx context.Context, cmd *exec.Cmd, commands string, withStderr bool) (string, error) {
	stdin, err1 := cmd.StdinPipe()
	stdout, err2 := cmd.StdoutPipe()
	if withStderr {
		cmd.Stderr = cmd.Stdout // one pipe preserves the order of the two streams
	}
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	if err := cmd.Start(); err != nil {
		return "", err
	}

	answers, events := make(chan string), make(chan string, 100)
	go splitEvents(ctx, stdout, answers, events) // returns when the program exits
	cli := zkCli{ctx: ctx, stdin: stdin, answers: answers, events: events}
	var out strings.Builder
	err := cli.feed(&out, strings.ReplaceAll(commands, "$SERVERS", e.servers))

	_ = stdin.Close() // the program may have exited already
	for range answers {
		// Drain the output until the program exits.
	}
	return strings.ReplaceAll(out.String(), e.servers, "$SERVERS"), errors.Join(err, cmd.Wait())
}

// splitEvents reads zkCli's output. It sends watch events to the events channel and command output to the answers
// channel.
func splitEvents(ctx context.Context, r io.Reader, answers, events chan<- string) {
	defer close(answers)
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		line := lines.Text()
		to := answers
		switch {
		case line == "" || line == "WATCHER::" || strings.Contains(line, "type:None"):
			continue // skip event headers and connection state changes
		case strings.HasPrefix(line, "WatchedEvent "):
			to = events
		}
		select {
		case to <- line:
		case <-ctx.Done():
		}
	}
}

func (c zkCli) feed(out *strings.Builder, commands string) error {
	if _, err := c.send(endCommand); err != nil { // discard the startup banner
		return err
	}

	for line := range strings.Lines(commands) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(line, "#"):
		case line == "!event":
			select {
			case e := <-c.events:
				fmt.Fprintln(out, e)
			case <-c.ctx.Done():
				return errors.New("timed out waiting for a watch event")
			}
		default:
			answer, err := c.send(line, endCommand)
			if err != nil {
				return fmt.Errorf("%s: %w", line, err)
			}
			fmt.Fprintf(out, "> %s\n%s", line, answer)
		}
	}

	if len(c.events) > 0 {
		return fmt.Errorf("unexpected watch event: %s", <-c.events)
	}
	return nil
}

// The send method writes commands to zkCli's stdin and returns their output. The caller must pass endCommand last,
// because its reply marks the end of the output.
func (c zkCli) send(commands ...string) (string, error) {
	if _, err := io.WriteString(c.stdin, strings.Join(commands, "\n")+"\n"); err != nil {
		return "", err
	}

	var answer strings.Builder
	for {
		select {
		case line, ok := <-c.answers:
			if !ok {
				return "", errors.New("zkCli exited unexpectedly")
			}
			if line == endAnswer {
				return answer.String(), nil
			}
			answer.WriteString(line + "\n")
		case <-c.ctx.Done():
			return "", c.ctx.Err()
		}
	}
}
