//go:build linux || darwin

// Command picture records the pictures in the README: it runs zooctl demo on a terminal
// of its own, types what a newcomer would type, and draws what that terminal shows at
// the end. Nothing in the pictures is made up.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/charmbracelet/x/vt"
	"github.com/creack/pty"
)

const (
	columns = 106
	rows    = 41
)

// step is what is typed once a text is on the screen.
type step struct{ wait, keys string }

// pictures are the files, and how the terminal gets there.
var pictures = map[string][]step{
	"demo.svg": {
		{"demo /> ", "tree --values /shop\r"},
		{"web-2", "cluster kill leader > /dev/null\r"},
		{"demo /> ", "lock run /shop/report -- sh -c 'echo \"alone, token $ZOOCTL_FENCE\"'\r"},
		{"\nalone, token", "cluster start all > /dev/null\r"},
		{"demo /> ", "health\r"},
		{"healthy", "get /shop/"},
		{"2 children", ""},
	},
	"browse.svg": {
		{"demo /> ", "browse /shop/config\r"},
		{"world:anyone", ""},
	},
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: picture DIR")
		os.Exit(64)
	}
	for name, script := range pictures {
		if err := record(filepath.Join(os.Args[1], name), script); err != nil {
			fmt.Fprintln(os.Stderr, "picture:", err)
			os.Exit(1)
		}
	}
}

func record(file string, script []step) (err error) {
	dir, err := os.MkdirTemp("", "picture-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	exe := filepath.Join(dir, "zooctl")
	if out, err := exec.Command("go", "build", "-o", exe, "./cmd/zooctl").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	cmd := exec.Command(exe, "demo")
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm-256color", "NO_COLOR=")
	master, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: rows, Cols: columns})
	if err != nil {
		return err
	}
	defer master.Close()
	screen := vt.NewSafeEmulator(columns, rows)
	defer func() { _ = screen.Close() }() // all is drawn
	go func() {                           // ends with the emulator; what it says answers the questions of programs
		_, _ = io.Copy(master, screen)
	}()
	go func() { // ends with the terminal
		b := make([]byte, 4096)
		for {
			n, err := master.Read(b)
			_, _ = screen.Write(b[:n]) // it takes all
			if err != nil {
				return
			}
		}
	}()
	if err := typeAll(screen, master, script); err != nil {
		return err
	}
	svg := draw(screen)
	if screen.IsAltScreen() {
		_, _ = master.WriteString("q")
		atPrompt := func(text string) bool {
			return !screen.IsAltScreen() && strings.HasSuffix(strings.TrimSpace(text), ">")
		}
		if err := until(screen, atPrompt); err != nil {
			return err
		}
	}
	_, _ = master.WriteString("\x03\x04") // clear the line and leave
	timer := time.AfterFunc(30*time.Second, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s: the demo did not end: %w", file, err)
	}
	return os.WriteFile(file, svg, 0o644)
}

// typeAll types the script, each key when the last has been shown.
func typeAll(screen *vt.SafeEmulator, master *os.File, script []step) error {
	typed := ""
	for _, step := range script {
		want := step.wait
		err := until(screen, func(text string) bool {
			i := 0
			if typed != "" && !screen.IsAltScreen() {
				i = strings.LastIndex(text, typed)
			}
			return i >= 0 && strings.Contains(text[i:], want) && (step.keys == "" || strings.HasSuffix(strings.TrimSpace(text), ">"))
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

func until(screen *vt.SafeEmulator, f func(text string) bool) error {
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if f(strings.Join(lines(screen), "\n")) {
			return nil
		}
	}
	return fmt.Errorf("it never came; the screen shows:\n%s", strings.Join(lines(screen), "\n"))
}

// lines is the text of the screen without the blanks at the ends, but for the one
// after a prompt.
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
