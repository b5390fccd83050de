//go:build linux || darwin

package shell

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/c-bata/go-prompt"
)

// drawn ends what the library writes for a key: it shows the cursor again.
const drawn = "\x1b[?25h"

// touch makes a file that the child looks for.
func touch(t *testing.T, dir, name string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestOwnKeys has the library take the keys that only the shell presses for those that
// the editor binds.
func TestOwnKeys(t *testing.T) {
	for key, want := range map[string]prompt.Key{redrawKey: prompt.Ignore, exitInputKey: prompt.F23, acceptKey: prompt.F24, firstTabKey: prompt.F21, acceptMatchKey: prompt.F22, cutComponentKey: prompt.F20} {
		if got := prompt.GetKey([]byte(key)); got != want {
			t.Errorf("%q is %v, want %v", key, got, want)
		}
	}
}

// TestEditorClosesItsFiles counts the files that are open after one line and after many: the
// library opens one for every editor that it makes, and never closes it.
func TestEditorClosesItsFiles(t *testing.T) {
	s := start(t, t.TempDir())
	count := func() (n int) {
		s.Send("files\r")
		s.Expect("open [")
		s.Until("a number", func() bool {
			_, err := fmt.Sscanf(s.Seen(), "%d] <nil>", &n)
			return err == nil
		})
		s.Expect("test> ")
		return n
	}
	before := count()
	for range 20 {
		s.Send("say x\r")
		s.Expect("said [x]")
		s.Expect("test> ")
	}
	if after := count(); after != before {
		t.Errorf("%d files are open, %d before", after, before)
	}
	s.Send("\x04")
	s.ends(0)
}

// TestWindowTitleStays leaves the title of the window alone.
func TestWindowTitleStays(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say x\r")
	s.Until("a prompt after the line", func() bool {
		_, after, ok := strings.Cut(s.Seen(), "said [x]")
		return ok && strings.Contains(after, "test> ")
	})
	if strings.Contains(s.Seen(), "\x1b]2;") {
		t.Error("the title was set")
	}
	s.Send("\x04")
	s.ends(0)
}

// TestOnlySuggestion takes the only suggestion at Tab, and ends the word unless there
// may be something below it.
func TestOnlySuggestion(t *testing.T) {
	s := start(t, t.TempDir())
	for _, c := range []struct{ typed, shown, rest, said string }{
		{"say /app/on", "/app/one", "more\r", "said [/app/one|more]"},
		{"say /be", "/below/", "leaf\r", "said [/below/leaf]"},
		{`say "/with s`, `space"`, "x\r", "said [/with space|x]"},
		{`say /with\ s`, `space`, "x\r", "said [/with space|x]"},
	} {
		s.Send(c.typed)
		s.Expect(c.shown)
		s.Send("\t" + c.rest)
		s.Expect(c.said)
		s.Expect("test> ")
	}
	s.Send("\x04")
	s.ends(0)
}

// TestTabCompletesCommonPrefix types what all suggestions begin with, and then chooses one.
func TestTabCompletesCommonPrefix(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say /a")
	s.Expect("/app/other")
	s.Send("\tx\r")
	s.Expect("said [/app/ox]")
	s.Expect("test> ")
	s.Send("say /a")
	s.Expect("/app/other")
	s.Send("\t")
	s.Expect("/app/other")
	s.Send("\t\t\r")
	s.Expect("said [/app/other]")
	s.bye()
}

// TestTabWhileSlow presses Tab before there is anything to choose from: the word is completed when
// that comes.
func TestTabWhileSlow(t *testing.T) {
	dir := t.TempDir()
	touch(t, dir, "slow")
	s := start(t, dir)
	s.Send("say /app/ot")
	s.Expect("/app/ot")
	s.Expect(drawn)
	s.Send("\t")
	s.Expect(drawn)
	touch(t, dir, "go")
	s.Expect("say /app/other ")
	s.Send("x\r")
	s.Expect("said [/app/other|x]")
	s.bye()
}

// TestAltBackspaceDeletesAName deletes the last name of a path, and then the one before it.
func TestAltBackspaceDeletesAName(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say /a/日本/c/\x1b\x7fx\r")
	s.Expect("said [/a/日本/x]")
	s.Expect("test> ")
	s.Send("say /a/日本/c\x1b\x7f\x1b\x7fx\r")
	s.Expect("said [/a/x]")
	s.bye()
}

// TestCtrlZWithoutAShellKeepsTheLine presses Ctrl-Z where no shell could continue the program.
func TestCtrlZWithoutAShellKeepsTheLine(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say be")
	s.Expect("say be")
	s.Send("\x1a")
	s.Expect("test> ")
	s.Send("fore\r")
	s.Expect("said [before]")
	s.bye()
}

// TestManyResizes types between changes of the window. No key is lost.
func TestManyResizes(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say ")
	want := ""
	for i := range 20 {
		want += string(rune('a' + i))
		s.Resize(uint16(24+i%5), uint16(60+i))
		s.Send(want[i:])
	}
	s.Send("\r")
	s.Expect("said [" + want + "]")
	s.bye()
}

// TestLineThatFillsTheWindow has a line that fills the window: the library must have room for it.
func TestLineThatFillsTheWindow(t *testing.T) {
	s := start(t, t.TempDir())
	long := strings.Repeat("x", 1700)
	s.Send("say " + long + "\r")
	s.Until("the answer", func() bool { return strings.Contains(s.Seen(), "said ["+long+"]") })
	if strings.Contains(s.Seen(), "too small") {
		t.Error("the screen was cleared")
	}
	s.Expect("said [")
	s.bye()
}

// TestEndBeforeKeys has Ctrl-D on an empty line end the shell whatever follows it.
func TestEndBeforeKeys(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("\x04\rsay never\r")
	s.ends(0)
}

// TestCtrlCSendsTheSignal sends the signal, not the key.
func TestCtrlCSendsTheSignal(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say never")
	s.Expect("never")
	for _, wait := range []string{"test> ", "woken"} {
		if err := s.Cmd.Process.Signal(syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		s.Expect(wait)
		if wait == "test> " {
			s.Send("sleep\r")
			s.Expect("sleeping")
		}
	}
	s.bye()
}

// TestClosedWhileRunning closes the window while a command runs.
func TestClosedWhileRunning(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("sleep\r")
	s.Expect("sleeping")
	s.Close()
	s.ends(129)
}

// TestDumbTerminalReadsLines reads lines from a terminal that can do nothing, and leaves to a command
// what it asks for.
func TestDumbTerminalReadsLines(t *testing.T) {
	dir := t.TempDir()
	touch(t, dir, "dumb")
	s := start(t, dir)
	s.Send("say a\n")
	s.Expect("said [a]")
	s.Expect("test> ")
	s.Send("ask\n")
	s.Expect("ask")
	s.Send("yes\n")
	s.Expect("heard [yes]")
	s.Expect("test> ")
	s.Send("\x04")
	s.ends(0)
}

// TestSignalledBeforeRun has a signal come between the end of a line and its run.
func TestSignalledBeforeRun(t *testing.T) {
	s, ran := record(nil)
	e := &editor{Shell: s, completer: newCompleter(t.Context(), nil, nil), foreground: foreground{status: 143}}
	e.run(t.Context(), "say x")
	if len(*ran) != 0 {
		t.Errorf("%q ran", *ran)
	}
	e.foreground.status = 0
	e.run(context.Background(), "say x")
	if len(*ran) != 1 {
		t.Errorf("%q ran", *ran)
	}
}
