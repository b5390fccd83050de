//go:build linux || darwin

// Command picture records the picture in the README: it runs zooctl demo on a terminal, types
// what a newcomer would type, and draws what that terminal shows at the end.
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
	rows    = 15
)

// step is what is typed once a regular expression matches on the screen.
type step struct{ wait, keys string }

// script leads the terminal to the picture.
var script = []step{
	{"demo /> ", "get --field .db /shop/config\r"},
	{"5432", "status\r"},
	{"/shop/web", "get /shop/"},
	{`/shop/web +0 B, 2 children`, ""},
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
	svg, err := record(exe, dir)
	if err != nil {
		return err
	}
	return os.WriteFile(file, svg, 0o644)
}

// record runs the program exe with the home folder dir, and returns the picture.
func record(exe, dir string) ([]byte, error) {
	cmd := exec.Command(exe, "demo")
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm-256color", "NO_COLOR=")
	master, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: rows, Cols: columns})
	if err != nil {
		return nil, err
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
	err = typeAll(screen, master)
	svg := draw(screen)
	_, _ = master.WriteString("\x03\x04") // clear the line and leave
	timer := time.AfterFunc(30*time.Second, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	return svg, errors.Join(err, cmd.Wait())
}

// typeAll types the script, each key when the last has been shown.
func typeAll(screen *vt.SafeEmulator, master *os.File) error {
	typed := ""
	for _, step := range script {
		want := regexp.MustCompile(step.wait)
		err := until(screen, func(text string) bool {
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
