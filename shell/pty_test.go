//go:build linux || darwin

package shell

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/shell/ptytest"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv("SHELL_TEST_DIR"); dir != "" {
		os.Exit(child(dir))
	}
	os.Exit(m.Run())
}

// child is a program with a shell, on the terminal of the test. It knows the commands
// say, sleep, exit and some that fail, and completes the paths /app/one, /app/other and some more: at once, or if
// there is a file "slow", when there is a file "go".
func child(dir string) int {
	if exists(dir, "dumb") {
		_ = os.Setenv("TERM", "dumb") // it cannot fail
	}
	left := false
	s := &Shell{
		In: os.Stdin, Out: os.Stdout, Err: os.Stderr, History: filepath.Join(dir, "history"),
		Prompt: func() string { return "test> " },
		Leave:  func() (int, bool) { return 0, left },
		Secret: func(line string) bool { return strings.Contains(line, "PW") },
	}
	s.Run = func(ctx context.Context, words []string) int {
		switch words[0] {
		case "say":
			fmt.Printf("said [%s]\n", strings.Join(words[1:], "|"))
		case "sleep":
			fmt.Println("sleeping")
			<-ctx.Done()
			fmt.Println("woken")
			return 130
		case "tty":
			t, err := unix.IoctlGetTermios(0, input.GetTermios)
			fmt.Println("cooked", err == nil && t.Lflag&unix.ISIG != 0 && t.Lflag&unix.ECHO != 0 && t.Lflag&unix.ICANON != 0)
		case "files":
			n, err := testproc.CountDescriptors()
			fmt.Printf("open [%d] %v\n", n, err)
		case "ask":
			b := make([]byte, 64)
			n, _ := os.Stdin.Read(b) // n says it
			fmt.Printf("heard [%s]\n", strings.TrimSpace(string(b[:n])))
		case "panic":
			panic("planted")
		case "panic-at-key":
			s.activeCompleter.Load().cancel = nil
		case "exit":
			left = true
		}
		return 0
	}
	s.Redirect = func(_ context.Context, words []string, in io.Reader, _ io.Writer) int {
		b, err := io.ReadAll(in)
		fmt.Printf("read [%s] %v\n", b, err)
		return 0
	}
	s.System = func(ctx context.Context, line string, _ io.Reader) int {
		cmd := exec.CommandContext(ctx, "sh", "-c", line)
		cmd.Env = append(os.Environ(), "VISUAL=sed -i.old s/typed/saved/")
		_ = cmd.Run() // the status tells
		return cmd.ProcessState.ExitCode()
	}
	s.Start = func(_ context.Context, words []string) int { // for each of the files that are named, a line as soon as it is there
		go func() {
			for _, name := range words[1:] {
				for !exists(dir, name) {
					time.Sleep(time.Millisecond) // another process makes the file
				}
				fmt.Fprintf(s.Beside(), "there is %s\n", name)
			}
		}()
		return 0
	}
	s.Complete = func(ctx context.Context, words []string) []Suggestion {
		if slices.Contains(words, "panic-in-background") {
			panic("planted")
		}
		for exists(dir, "slow") && !exists(dir, "go") && ctx.Err() == nil {
			time.Sleep(time.Millisecond) // another process makes the file
		}
		var all []Suggestion
		for _, p := range []string{"/app/one", "/app/other", "/with space", "/below/"} {
			if len(words) > 1 && strings.HasPrefix(p, words[len(words)-1]) {
				all = append(all, Suggestion{Text: p, Description: "a path"})
			}
		}
		return all
	}
	status := s.Interactive(context.Background())
	// This is what would clear up.
	if err := os.WriteFile(filepath.Join(dir, "end"), fmt.Append(nil, status), 0o600); err != nil {
		return 1
	}
	return 0
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// session is a child on a terminal.
type session struct {
	*ptytest.Terminal
	t   *testing.T
	dir string
}

func start(t *testing.T, dir string) session {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "SHELL_TEST_DIR="+dir, "TMPDIR="+dir, "TERM=xterm", "GORACE=atexit_sleep_ms=0")
	s := session{ptytest.Start(t, cmd), t, dir}
	s.Expect("test> ")
	return s
}

// ends waits for the end of the program, with the status that its shell gave.
func (s session) ends(status int) {
	s.t.Helper()
	if got := s.Ends(); got != 0 {
		s.t.Fatalf("the program ends with %d", got)
	}
	b, err := os.ReadFile(filepath.Join(s.dir, "end"))
	if err != nil || string(b) != fmt.Sprint(status) {
		s.t.Errorf("status %q %v, want %d", b, err, status)
	}
}

func TestTyping(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say 'a b' c\r")
	s.Expect("said [a b|c]")
	s.Expect("test> ")
	s.Send("tty\r")
	s.Expect("cooked true")
	s.Expect("test> ")
	s.Send("exit\r")
	s.ends(0)
}

// bye ends the shell with Ctrl-D, once it reads keys: before that the terminal itself
// takes it for the end of the input of the command that runs.
func (s session) bye() {
	s.t.Helper()
	s.Expect("test> ")
	s.Send("\x04")
	s.ends(0)
}

// TestCtrlDEndsTheShellOnAnEmptyLine ends the shell on an empty line, and only there.
func TestCtrlDEndsTheShellOnAnEmptyLine(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say x")
	s.Expect("x")
	s.Send("\x04\r")
	s.Expect("said [x]")
	s.bye()
}

// TestCtrlCClearsTheLine clears the line that is typed, and stops a command that runs; the shell
// goes on.
func TestCtrlCClearsTheLine(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say never")
	s.Expect("never")
	s.Send("\x03")
	s.Expect("test> ")
	s.Send("sleep\r")
	s.Expect("sleeping")
	s.Send("\x03")
	s.Expect("woken\r\n\r\n") // what comes after ^C begins a line
	s.Expect("test> ")
	s.Send("say still here\r")
	s.Expect("said [still|here]")
	s.bye()
}

func TestCompletion(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say /app/ot")
	s.Expect("/app/other")
	s.Send("\t\r")
	s.Expect("said [/app/other]")
	s.Send("say /wi")
	s.Expect("/with space")
	s.Send("\t\r")
	s.Expect("said [/with space]")
	s.bye()
}

// TestSlowCompletion types while suggestions are on their way: every key is shown at
// once, and the suggestions are when they come.
func TestSlowCompletion(t *testing.T) {
	dir := t.TempDir()
	touch(t, dir, "slow")
	s := start(t, dir)
	for _, key := range "say /app/o" {
		s.Send(string(key))
		s.Expect(string(key))
	}
	touch(t, dir, "go")
	s.Expect("/app/other")
	s.Send("\t\r")
	s.Expect("said [/app/one]")
	s.bye()
}

// TestBackgroundOutputAppearsAboveTheLine has a command in the background write while a line is typed: above it, and the
// line stays as it is. While a command runs it writes at once.
func TestBackgroundOutputAppearsAboveTheLine(t *testing.T) {
	dir := t.TempDir()
	s := start(t, dir)
	s.Send("tell one two three &\r")
	s.Expect("test> ")
	s.Send("say half")
	s.Expect("half")
	touch(t, dir, "one")
	s.Expect("there is one\r\n")
	s.Expect("test> ")
	s.Expect("say half")
	s.Send("-done\r")
	s.Expect("said [half-done]")
	s.Expect("test> ")
	s.Send("sleep\r")
	s.Expect("sleeping")
	touch(t, dir, "two")
	s.Expect("there is two\r\n")
	s.Send("\x03")
	s.Expect("test> ")
	touch(t, dir, "three")
	s.Expect("there is three\r\n")
	s.Send("say 'a &'\r")
	s.Expect("said [a &]")
	s.bye()
}

// TestPastedLinesRunInOrder pastes three lines, with and without the marks of a terminal that marks
// what is pasted.
func TestPastedLinesRunInOrder(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say 1\rsay 2\rsay 3\r")
	for _, n := range []string{"1", "2", "3"} {
		s.Expect("said [" + n + "]")
	}
	s.Send(pasteBegin + "say 4\nsay 5\n" + pasteEnd + "\r")
	s.Expect("said [4]")
	s.Expect("said [5]")
	s.bye()
}

// TestSignalsLeaveTimeToClearUp ends the program as the system does, while a line is typed and while a
// command runs. It must have time to clear up.
func TestSignalsLeaveTimeToClearUp(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP} {
		for _, line := range []string{"say half a li", "sleep\r"} {
			t.Run(sig.String()+" "+line, func(t *testing.T) {
				s := start(t, t.TempDir())
				s.Send(line)
				if strings.HasSuffix(line, "\r") {
					s.Expect("sleeping")
				} else {
					s.Expect("li")
				}
				if err := s.Cmd.Process.Signal(sig); err != nil {
					t.Fatal(err)
				}
				s.ends(128 + int(sig))
			})
		}
	}
}

// TestPanicRestoresTheTerminal has a command panic, the editor at a key, and a search for suggestions.
func TestPanicRestoresTheTerminal(t *testing.T) {
	for _, line := range []string{"panic\r", "panic-at-key\rx", "say panic-in-background"} {
		t.Run(line, func(t *testing.T) {
			s := start(t, t.TempDir())
			s.Send(line)
			if status := s.Ends(); status != 2 {
				t.Errorf("status %d", status)
			}
			s.Expect("goroutine ")
		})
	}
}

// TestClosedTerminal closes the window.
func TestClosedTerminal(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say x")
	s.Expect("x")
	s.Close()
	s.ends(129)
}

// TestLineSurvivesAResize changes the size of the window while a line is typed.
func TestLineSurvivesAResize(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say before")
	s.Expect("before")
	s.Resize(30, 40)
	s.Expect("say before")
	s.Send("-after\r")
	s.Expect("said [before-after]")
	s.bye()
}

// TestCtrlRFindsEarlierLines looks for lines that were typed, by a part of them.
func TestCtrlRFindsEarlierLines(t *testing.T) {
	s := start(t, t.TempDir())
	for _, word := range []string{"one", "other", "two"} {
		s.Send("say " + word + "\r")
		s.Expect("said [" + word + "]")
		s.Expect("test> ")
	}
	s.Send("y o\x12\r")
	s.Expect("said [other]")
	s.Expect("test> ")
	s.Send("y o\x12\x12\r")
	s.Expect("said [one]")
	s.bye()
}

// TestSearchWhileTyping shows the line that is found after each key, and takes it at Enter or
// to change it.
func TestSearchWhileTyping(t *testing.T) {
	s := start(t, t.TempDir())
	for _, word := range []string{"one", "other", "two"} {
		s.Send("say " + word + "\r")
		s.Expect("said [" + word + "]")
		s.Expect("test> ")
	}
	s.Send("\x12o")
	s.Expect("say two  <- search: ")
	s.Send("t")
	s.Expect("say other  <- search: ")
	s.Send("\r")
	s.Expect("said [other]")
	s.Expect("test> ")
	s.Send("\x12one")
	s.Expect("say one  <- search: ")
	s.Send("\x05x\r")
	s.Expect("said [onex]")
	s.Expect("test> ")
	s.Send("\x12nothing")
	s.Expect("no line  <- search: ")
	s.Send("\x03")
	s.bye()
}

// goesOn is the prompt of a line that continues another, behind the colour of the prompt.
const goesOn = "m> "

// TestQuotesContinueOnTheNextLine has quotes and <<EOF take more lines. Ctrl-C drops all of them.
func TestQuotesContinueOnTheNextLine(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say 'a\r")
	s.Expect(goesOn)
	s.Send("b'\r")
	s.Expect("said [a\r\nb]")
	s.Expect("test> ")
	s.Send("say 'never\r")
	s.Expect(goesOn)
	s.Send("never")
	s.Expect("never")
	s.Send("\x03")
	s.Expect("test> ")
	s.Send("read <<EOF\rone\rtwo\rEOF\r")
	s.Expect("read [one\r\ntwo\r\n]")
	s.Expect("test> ")
	s.Send("say 'open\r")
	s.Expect(goesOn)
	s.Send("\x04")
	s.Expect("the quote ' is not closed")
	s.bye()
}

// TestSecretIsNotRemembered types a line with a secret, which neither the arrow up nor the
// next shell brings back.
func TestSecretIsNotRemembered(t *testing.T) {
	dir := t.TempDir()
	s := start(t, dir)
	for _, word := range []string{"first", "PW"} {
		s.Send("say " + word + "\r")
		s.Expect("said [" + word + "]")
		s.Expect("test> ")
	}
	s.Send("\x1b[A\r")
	s.Expect("said [first]")
	s.bye()
	if b, err := os.ReadFile(filepath.Join(dir, "history")); err != nil || string(b) != "say first\n" {
		t.Errorf("%q %v", b, err)
	}
}

// TestNextShellKnowsTheHistory has a second shell know what was typed in the first.
func TestNextShellKnowsTheHistory(t *testing.T) {
	dir := t.TempDir()
	s := start(t, dir)
	s.Send("say remembered\r")
	s.Expect("said [remembered]")
	s.bye()
	s = start(t, dir)
	s.Send("\x1b[A\r")
	s.Expect("said [remembered]")
	s.bye()
	info, err := os.Stat(filepath.Join(dir, "history"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v %v", info, err)
	}
}
