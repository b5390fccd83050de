//go:build linux || darwin

// Command picture generates the README's screenshot. It runs 'zooctl demo' in a terminal emulator, types a
// few introductory commands and renders the final screen as SVG.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/charmbracelet/x/vt"
	"github.com/creack/pty"
)

const (
	columns = 80
	rows    = 16
)

// step is one interaction with the demo: wait until the screen matches the regular expression waitFor, and
// then type keys.
type step struct{ waitFor, keys string }

// script lists the steps that produce the screenshot.
var script = []step{
	{"demo /> ", "get --field .db /shop/config\r"},
	{"5432", "status\r"},
	{"/shop/web", "get /shop/"},
	{`/shop/web +0 B, 2 children\s+1-\d+ of \d`, ""},
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: picture FILE")
		os.Exit(64)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "picture:", err)
		os.Exit(1)
	}
}

func write(file string) (err error) {
	dir, err := os.MkdirTemp("", "picture-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	exe := filepath.Join(dir, "zooctl")
	if out, err := exec.Command("go", "build", "-o", exe, "./cmd/zooctl").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	svg, err := takeScreenshot(exe, dir)
	if err != nil {
		return err
	}
	return os.WriteFile(file, svg, 0o644)
}

// takeScreenshot runs exe with dir as its home directory, and returns the screenshot.
func takeScreenshot(exe, dir string) ([]byte, error) {
	cmd := exec.Command(exe, "demo")
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm-256color", "NO_COLOR=")
	master, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: rows, Cols: columns})
	if err != nil {
		return nil, err
	}
	defer master.Close()
	screen := vt.NewSafeEmulator(columns, rows)
	defer func() { _ = screen.Close() }() // the screenshot is already rendered
	go func() {                           // forward the emulator's replies to terminal queries until it is closed
		_, _ = io.Copy(master, screen)
	}()
	go func() { // exits when the terminal is closed
		b := make([]byte, 4096)
		for {
			n, err := master.Read(b)
			_, _ = screen.Write(b[:n]) // the emulator accepts any input
			if err != nil {
				return
			}
		}
	}()
	err = typeAll(screen, master)
	svg := draw(screen)
	_, _ = master.WriteString("\x03\x04") // Ctrl-C clears the line and Ctrl-D exits
	timer := time.AfterFunc(30*time.Second, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	return svg, errors.Join(err, cmd.Wait())
}

// typeAll runs the steps of script, waiting for the expected output before each.
func typeAll(screen *vt.SafeEmulator, master *os.File) error {
	typed := ""
	for _, step := range script {
		want := regexp.MustCompile(step.waitFor)
		err := waitForScreen(screen, func(text string) bool {
			i := 0
			if typed != "" {
				i = strings.LastIndex(text, typed)
			}
			return i >= 0 && want.MatchString(text[i:]) && (step.keys == "" || strings.HasSuffix(strings.TrimSpace(text), ">"))
		})
		if err != nil {
			return fmt.Errorf("before %q: %w", step.keys, err)
		}
		typed = strings.TrimRight(step.keys, "\r")
		if len(typed) > 20 {
			typed = typed[:20] // a long line may be wrapped
		}
		if _, err := master.WriteString(step.keys); err != nil {
			return err
		}
	}
	return nil
}

func waitForScreen(screen *vt.SafeEmulator, f func(text string) bool) error {
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if f(strings.Join(lines(screen), "\n")) {
			return nil
		}
	}
	return fmt.Errorf("timed out; the screen shows:\n%s", strings.Join(lines(screen), "\n"))
}

// lines returns the screen's lines without trailing spaces, except for the space after a prompt.
func lines(screen *vt.SafeEmulator) []string {
	all := strings.Split(screen.String(), "\n")
	for i, line := range all {
		all[i] = strings.TrimRight(line, " \r")
		if strings.HasSuffix(all[i], ">") {
			all[i] += " "
		}
	}
	return all
}
