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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv("SHELL_TEST_DIR"); dir != "" {
		os.Exit(runTestShell(dir))
	}
	os.Exit(m.Run())
}

// runTestShell runs the shell under test, and is called in a child process. The shell has a few fake commands and
// tab-completes a fixed list of paths. If dir contains a file named "slow", completion blocks until the test creates a
// file named "go".
func runTestShell(dir string) int {
	if exists(dir, "dumb") {
		_ = os.Setenv("TERM", "dumb") // Setenv cannot fail with a valid name and value
	}

	tabTimeout = testwait.Timeout
	if exists(dir, "impatient") {
		tabTimeout = 50 * time.Millisecond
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
			n, _ := os.Stdin.Read(b) // after an error, the test sees empty input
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
		_ = cmd.Run() // the exit code is returned below
		return cmd.ProcessState.ExitCode()
	}

	s.Start = func(_ context.Context, words []string) int { // the fake background job prints a line when each named file appears
		go func() {
			for _, name := range words[1:] {
				for !exists(dir, name) {
					time.Sleep(time.Millisecond) // poll until the test creates the file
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
			time.Sleep(time.Millisecond) // poll until the test creates the file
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

	// Write the result to the file "end", so that the test can tell that Interactive returned instead of exiting the
	// process.
	if err := os.WriteFile(filepath.Join(dir, "end"), fmt.Append(nil, status), 0o600); err != nil {
		return 1
	}
	return 0
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// session is a test shell running on a pseudo-terminal.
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

// expectExit waits for the shell process to exit, and checks that Shell.Interactive returned the given status.
func (s session) expectExit(status int) {
	s.t.Helper()
	require.Zero(s.t, s.Ends(), "exit code of the process")
	assert.Equal(s.t, fmt.Sprint(status), string(must.Get(os.ReadFile(filepath.Join(s.dir, "end")))(s.t)), "result of Interactive")
}

func TestTypedCommandsRunWithNormalTerminalSettings(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say 'a b' c\r")
	s.Expect("said [a b|c]")
	s.Expect("test> ")

	s.Send("tty\r")
	s.Expect("cooked true")
	s.Expect("test> ")

	s.Send("exit\r")
	s.expectExit(0)
}

// quit exits the shell with Ctrl-D. It waits for the prompt first, because the terminal driver would otherwise
// deliver EOF to the running command.
func (s session) quit() {
	s.t.Helper()
	s.Expect("test> ")
	s.Send("\x04")
	s.expectExit(0)
}

func TestCtrlDExitsOnlyOnAnEmptyLine(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say x")
	s.Expect("x")
	s.Send("\x04\r")
	s.Expect("said [x]")
	s.quit()
}

// Ctrl-C must discard a partly typed line and must interrupt a running command. In both cases the shell keeps running.
func TestCtrlCClearsTheLine(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say never")
	s.Expect("never")
	s.Send("\x03")
	s.Expect("test> ")

	s.Send("sleep\r")
	s.Expect("sleeping")
	s.Send("\x03")
	s.Expect("woken\r\n\r\n") // the shell prints a newline after ^C
	s.Expect("test> ")

	s.Send("say still here\r")
	s.Expect("said [still|here]")
	s.quit()
}

func TestTabCompletesPaths(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say /app/ot")
	s.Expect("/app/other")
	s.Send("\t\r")
	s.Expect("said [/app/other]")

	s.Send("say /wi")
	s.Expect("/with space")
	s.Send("\t\r")
	s.Expect("said [/with space]")

	s.quit()
}

func TestSlowCompletionDoesNotBlockTyping(t *testing.T) {
	dir := t.TempDir()
	touch(t, dir, "slow")
	s := start(t, dir)

	for _, key := range "say /app/o" {
		s.Send(string(key))
		s.Expect(string(key))
	}

	touch(t, dir, "go")
	s.Expect("/app/other")
	s.Send("\t\t\r\r")
	s.Expect("said [/app/one]")
	s.quit()
}

// Output from a background job must not erase the line that the user is typing. If a foreground command is running, the
// output must appear without waiting for that command to finish.
func TestBackgroundOutputAppearsAboveTheInputLine(t *testing.T) {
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
	s.quit()
}

// TestPastedLinesRunInOrder pastes several commands, with and without bracketed paste.
func TestPastedLinesRunInOrder(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say 1\rsay 2\rsay 3\r")
	for _, n := range []string{"1", "2", "3"} {
		s.Expect("said [" + n + "]")
	}
	s.Send(pasteBegin + "say 4\nsay 5\n" + pasteEnd + "\r")
	s.Expect("said [4]")
	s.Expect("said [5]")
	s.quit()
}

// TestInteractiveShellExitsOnSIGTERMOrSIGHUP checks that Interactive returns after SIGTERM or SIGHUP, both at
// the prompt and during a command.
func TestInteractiveShellExitsOnSIGTERMOrSIGHUP(t *testing.T) {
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
				require.NoError(t, s.Cmd.Process.Signal(sig))
				s.expectExit(128 + int(sig))
			})
		}
	}
}

// TestPanicRestoresTheTerminal covers panics in a command, in the editor and in the completion function.
func TestPanicRestoresTheTerminal(t *testing.T) {
	for _, line := range []string{"panic\r", "panic-at-key\rx", "say panic-in-background"} {
		t.Run(line, func(t *testing.T) {
			s := start(t, t.TempDir())
			s.Send(line)
			assert.Equal(t, 2, s.Ends(), "exit code")
			s.Expect("goroutine ")
		})
	}
}

func TestShellExitsWhenTerminalClosesAtThePrompt(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say x")
	s.Expect("x")
	s.Close()
	s.expectExit(129)
}

func TestTypedTextIsKeptWhenWindowIsResized(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say before")
	s.Expect("before")

	s.Resize(30, 40)
	s.Expect("say before")
	s.Send("-after\r")
	s.Expect("said [before-after]")
	s.quit()
}

// TestCtrlRFindsEarlierLines checks that Ctrl-R searches for the text that is already typed.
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
	s.quit()
}

func TestHistorySearchUpdatesWithEachKey(t *testing.T) {
	s := start(t, t.TempDir())
	for _, word := range []string{"one", "other", "two"} {
		s.Send("say " + word + "\r")
		s.Expect("said [" + word + "]")
		s.Expect("test> ")
	}

	s.Send("\x12o")
	s.Expect(reverseText + " say two")
	s.Expect("say other")
	s.Expect("say one")
	s.Send("t")
	s.Expect(reverseText + " say other")
	s.Send("\r")
	s.Expect("said [other]")
	s.Expect("test> ")

	s.Send("\x12one")
	s.Expect(reverseText + " say one")
	s.Send("\x05x\r")
	s.Expect("said [onex]")
	s.Expect("test> ")

	s.Send("\x12nothing")
	s.Expect("no match")
	s.Send("\x03")
	s.quit()
}

// secondPrompt matches the continuation prompt "> ". It includes the final "m" of the preceding colour escape sequence,
// so that it does not match the main prompt "test> ".
const secondPrompt = "m> "

// TestUnclosedQuotePromptsForAnotherLine checks that an open quote or here-document prompts for more lines, and that
// Ctrl-C discards all of them.
func TestUnclosedQuotePromptsForAnotherLine(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say 'a\r")
	s.Expect(secondPrompt)
	s.Send("b'\r")
	s.Expect("said [a\r\nb]")
	s.Expect("test> ")

	s.Send("say 'never\r")
	s.Expect(secondPrompt)
	s.Send("never")
	s.Expect("never")
	s.Send("\x03")
	s.Expect("test> ")

	s.Send("read <<EOF\rone\rtwo\rEOF\r")
	s.Expect("read [one\r\ntwo\r\n]")
	s.Expect("test> ")

	s.Send("say 'open\r")
	s.Expect(secondPrompt)
	s.Send("\x04")
	s.Expect("the quote ' is not closed")
	s.quit()
}

func TestCommandContainingSecretCanBeRecalledButIsNotSavedToHistoryFile(t *testing.T) {
	dir := t.TempDir()
	s := start(t, dir)

	s.runSteps([][2]string{
		{"say first", "said [first]"},
		{"say PW", "said [PW]"},
		{keyUp + " again", "said [PW|again]"},
		{" say private", "said [private]"},
		{keyUp + " again", "said [private|again]"},
	})

	s.Send(keyUp + keyUp + "\r")
	s.Expect("said [first]")
	s.quit()

	assert.Equal(t, "say first\n", string(must.Get(os.ReadFile(filepath.Join(dir, "history")))(t)), "history file")
}

func TestHistoryPersistsAcrossShellRestarts(t *testing.T) {
	dir := t.TempDir()

	s := start(t, dir)
	s.Send("say remembered\r")
	s.Expect("said [remembered]")
	s.quit()

	s = start(t, dir)
	s.Send("\x1b[A\r")
	s.Expect("said [remembered]")
	s.quit()

	assert.Equal(t, os.FileMode(0o600), must.Get(os.Stat(filepath.Join(dir, "history")))(t).Mode().Perm(), "permissions of the history file")
}
