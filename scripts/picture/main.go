//go:build linux || darwin

// Command picture generates the screenshots of the README and the manual. It runs 'zooctl demo' in a terminal
// emulator, types a few commands and renders the screens as SVG.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"time"

	"charm.land/cvt"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
)

const (
	columns = 80
	rows    = 16
)

// timeout limits each step. It is long because the test runs on busy machines.
const timeout = 3 * time.Minute

// step is one interaction with the demo: type keys, wait until the screen matches the regular expression waitFor,
// and take a screenshot if file is set.
type step struct {
	keys      string
	elsewhere []string // the arguments of a zooctl command that runs outside the terminal, after the keys
	waitFor   string
	file      string
}

const atPrompt = `demo />\s*$`

// script lists the steps that produce the screenshots.
var script = []step{
	{waitFor: atPrompt},
	{keys: "get --field .db /shop/config\r", waitFor: `(?s)5432.*` + atPrompt},
	{keys: "status /\r", waitFor: `(?s)> status.*/shop/web.*` + atPrompt},
	{keys: "get /shop/", waitFor: `/shop/web +0 B, 2 children\s+1-\d+ of \d`, file: "demo.svg"},
	{keys: "\x15browse /shop/config\r", waitFor: `(?s)5432.*q quit`, file: "browse.svg"},
	{keys: "q", waitFor: atPrompt},
	{keys: "top --interval 200ms\r", waitFor: "healthy"},
	{keys: "s", waitFor: `(?s)healthy.*ROLE↓`, file: "top.svg"}, // sort by role, because any server can be the leader
	{keys: "q", waitFor: atPrompt},
	{keys: "clear\r", waitFor: `\A` + atPrompt},
	{keys: "watch --diff /shop/config /shop/web /shop/motd\r", waitFor: "does not exist yet"},
	{elsewhere: []string{"set", "/shop/config", newConfig}, waitFor: "shop:1.5"},
	{elsewhere: []string{"create", "/shop/web/web-3", "10.0.0.9:8080"}, waitFor: "web-3"},
	{elsewhere: []string{"create", "/shop/motd", "Sale ends on Friday"}, waitFor: "Friday"},
	{elsewhere: []string{"rm", "/shop/motd"}, waitFor: `(?s)deleted.*Friday`, file: "watch.svg"},
	{keys: "\x03", waitFor: atPrompt},
}

const newConfig = `{"image":"shop:1.5","replicas":5,"regions":["eu","us"],"db":{"host":"db1","port":5432}}`

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: picture DIR")
		os.Exit(64)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "picture:", err)
		os.Exit(1)
	}
}

func write(outputDir string) (err error) {
	dir, err := os.MkdirTemp("", "picture-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	exe := filepath.Join(dir, "zooctl")
	if out, err := exec.Command("go", "build", "-o", exe, "./cmd/zooctl").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}

	const settleTime = 5 * time.Second // also fills top's charts
	pictures, err := takeScreenshots(exe, dir, func(_ string, _ []byte, waited time.Duration) bool { return waited > settleTime })
	for file, svg := range pictures {
		err = errors.Join(err, os.WriteFile(filepath.Join(outputDir, file), svg, 0o644))
	}
	return err
}

// acceptFunc reports whether a screenshot is final. If it is not, another one is taken.
type acceptFunc func(file string, svg []byte, waited time.Duration) bool

// takeScreenshots runs exe with dir as its home directory, and returns the screenshots by file name.
func takeScreenshots(exe, dir string, accept acceptFunc) (map[string][]byte, error) {
	cmd := exec.Command(exe, "demo")
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm-256color", "NO_COLOR=", "TZ="+zoneAtNoon(time.Now()))
	master, err := ptyproc.Start(cmd, rows, columns)
	if err != nil {
		return nil, err
	}
	defer master.Close()

	screen := cvt.NewSafeEmulator(columns, rows)
	defer func() { _ = screen.Close() }() // the screenshots are already rendered
	go func() {                           // forward the emulator's replies to terminal queries until it is closed
		_, _ = io.Copy(master, screen)
	}()
	output := make(chan []byte)
	go ptyproc.ReadChunks(master, output)

	runElsewhere := func(args []string) error {
		other := exec.Command(exe, append([]string{"--cluster", "demo"}, args...)...)
		other.Env = cmd.Env
		if out, err := other.CombinedOutput(); err != nil {
			return fmt.Errorf("zooctl %q: %w: %s", args, err, out)
		}
		return nil
	}

	pictures, err := runScript(screen, master, output, runElsewhere, accept)
	if err != nil {
		_ = cmd.Process.Kill() // its servers exit with it
	}

	_, _ = master.WriteString("\x04") // Ctrl-D exits
	timer := time.AfterFunc(timeout, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	for b := range output {
		_, _ = screen.Write(b) // the emulator accepts any input
	}
	return pictures, errors.Join(err, cmd.Wait())
}

// zoneAtNoon returns a time zone in which now is about noon. At midnight, watch would add a line with the date.
func zoneAtNoon(now time.Time) string {
	// The sign in these names is inverted: Etc/GMT+1 is one hour behind UTC.
	return fmt.Sprintf("Etc/GMT%+d", now.UTC().Hour()-12)
}

// runScript runs the steps of script. It updates the screen itself, so that the screen cannot change during a
// screenshot.
func runScript(screen *cvt.SafeEmulator, keyboard io.Writer, output <-chan []byte, runElsewhere func(args []string) error, accept acceptFunc) (map[string][]byte, error) {
	pictures := map[string][]byte{}
	for _, step := range script {
		if _, err := io.WriteString(keyboard, step.keys); err != nil {
			return nil, err
		}
		if step.elsewhere != nil {
			if err := runElsewhere(step.elsewhere); err != nil {
				return nil, err
			}
		}

		want, start := regexp.MustCompile(step.waitFor), time.Now()
		for !want.MatchString(screen.String()) || (step.file != "" && !accept(step.file, draw(screen), time.Since(start))) {
			running := true
			var b []byte
			select {
			case b, running = <-output:
				_, _ = screen.Write(b) // the emulator accepts any input
			case <-time.After(time.Second):
			}
			if !running || time.Since(start) > timeout {
				return nil, fmt.Errorf("unexpected screen after typing %q:\n%s", step.keys, screen.String())
			}
		}

		if step.file != "" {
			pictures[step.file] = draw(screen)
		}
	}
	return pictures, nil
}
