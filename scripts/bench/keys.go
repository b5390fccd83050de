package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
	"github.com/zooctl/zooctl/internal/text/palette"
)

const (
	// completionCandidates is the number of candidate znodes for path completion.
	completionCandidates = 100000
	// typedLine is the command line that is typed repeatedly. It contains commands, a flag, a quoted word and
	// an operator, to exercise syntax highlighting.
	typedLine = `ls -l '/a b' && get /keys/node-054321`
	// keyTimeout limits the wait for the shell to echo a keystroke.
	keyTimeout = 10 * time.Second
)

// measureKeystrokes measures the latency from keystroke to echo in zooctl's shell, first with many completion
// candidates and then with all servers paused.
func measureKeystrokes(ctx context.Context, o *options, stderr io.Writer, b *testbed) ([]command, error) {
	if err := createMany(b.conn, "/keys", completionCandidates); err != nil {
		return nil, err
	}
	fmt.Fprintf(stderr, "%d znodes are there\n", completionCandidates)

	many := command{title: fmt.Sprintf("%d children", completionCandidates)}
	var err error
	if many.times, err = typeKeys(ctx, o, b, b.servers, func() error { return nil }); err != nil {
		return nil, err
	}

	e, err := startEnsemble(ctx, engineEmbedded, "")
	if err != nil {
		return nil, err
	}
	paused := command{title: "paused servers"}
	paused.times, err = typeKeys(ctx, o, b, strings.Join(e.Servers, ","), func() error {
		_, err := e.Cluster.Pause(ctx, []string{"all"})
		return err
	})

	return []command{many, paused}, errors.Join(err, e.down())
}

// createMany creates the znode dir with n children.
func createMany(c *zk.Conn, dir string, n int) error {
	if err := create(c, dir, nil); err != nil {
		return err
	}

	const batch = 1000
	for i := 0; i < n; i += batch {
		var all []any
		for j := i; j < min(i+batch, n); j++ {
			all = append(all, &zk.CreateRequest{Path: fmt.Sprintf("%s/node-%06d", dir, j), Acl: zk.WorldACL(zk.PermAll)})
		}
		if _, err := c.Multi(all...); err != nil {
			return err
		}
	}
	return nil
}

// typeKeys starts zooctl's shell, runs the callback before once the shell is connected, and then types at
// human speed. It returns the latency of each keystroke in seconds.
func typeKeys(ctx context.Context, o *options, b *testbed, servers string, before func() error) ([]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // kills the shell

	cmd := exec.CommandContext(ctx, b.zooctl, "-z", servers, "shell")
	cmd.Env = append(os.Environ(), "HOME="+filepath.Join(b.dir, "home"), "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm", "NO_COLOR=")
	master, err := ptyproc.Start(cmd, 24, 80)
	if err != nil {
		return nil, err
	}
	defer func() {
		cancel()
		_ = master.Close()
		_ = cmd.Wait() // it was killed
	}()

	t := &terminalDriver{master: master, output: make(chan []byte, 1024)}
	go ptyproc.ReadChunks(master, t.output)
	if _, err := t.press("ls /\r", "zookeeper/\r\n"); err != nil {
		return nil, err
	}
	if err := before(); err != nil {
		return nil, err
	}

	var all []float64
	for range o.runs {
		for i := range typedLine {
			time.Sleep(time.Duration(30+rand.IntN(70)) * time.Millisecond)
			took, err := t.press(typedLine[i:i+1], typedLine[:i+1]+"\x1b")
			if err != nil {
				return nil, err
			}
			all = append(all, took.Seconds())
		}

		if !bytes.Contains(t.seen, []byte(palette.Command.Paint("get"))) {
			return nil, fmt.Errorf("the line has no colours: %q", t.seen)
		}
		if _, err := t.press("\x03", "> "); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// terminalDriver sends keystrokes to a pseudo-terminal and collects its output.
type terminalDriver struct {
	master *os.File
	output chan []byte
	seen   []byte // output since the last call to press
}

var colourEscapes = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// press types keys and returns the time until text appears in the output, ignoring colours.
func (t *terminalDriver) press(keys, text string) (time.Duration, error) {
	for len(t.output) > 0 {
		<-t.output
	}

	timeout := time.After(keyTimeout)
	began := time.Now()
	if _, err := t.master.WriteString(keys); err != nil {
		return 0, err
	}

	t.seen = nil
	for !bytes.Contains(colourEscapes.ReplaceAll(t.seen, nil), []byte(text)) {
		select {
		case b, ok := <-t.output:
			if !ok {
				return 0, fmt.Errorf("the shell exited unexpectedly; output: %q", t.seen)
			}
			t.seen = append(t.seen, b...)
		case <-timeout:
			return 0, fmt.Errorf("timed out waiting for %q after typing %q; output: %q", text, keys, t.seen)
		}
	}
	return time.Since(began), nil
}

// keyHeading is the heading of the keystroke latency table.
const keyHeading = "Time from keystroke to highlighted echo, %d keys each:\n\n| shell with"
