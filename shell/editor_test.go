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
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// touch creates an empty file in dir. Tests use such files to control the shell subprocess. For example, a file named
// "slow" makes tab completion block.
func touch(t *testing.T, dir, name string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
}

// The editor controls the go-prompt library by sending it escape sequences for unused keys, such as F24.
func TestGoPromptLibraryMapsEscapeSequencesToExpectedKeys(t *testing.T) {
	for key, want := range map[string]prompt.Key{redrawKey: prompt.Ignore, exitInputKey: prompt.F23, acceptKey: prompt.F24, firstTabKey: prompt.F21, acceptMatchKey: prompt.F22, cutComponentKey: prompt.F20} {
		assert.Equal(t, want, prompt.GetKey([]byte(key)), "GetKey(%q)", key)
	}
}

// TestEditorLeaksNoFileDescriptors guards against creating a Prompt for each line, because go-prompt leaks a file
// descriptor for every Prompt.
func TestEditorLeaksNoFileDescriptors(t *testing.T) {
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
	assert.Equal(t, before, count(), "open file descriptors after 20 commands")

	s.Send("\x04")
	s.expectExit(0)
}

func TestEditorDoesNotChangeTheWindowTitle(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say x\r")
	s.Until("a prompt after the line", func() bool {
		_, after, ok := strings.Cut(s.Seen(), "said [x]")
		return ok && strings.Contains(after, "test> ")
	})
	assert.NotContains(t, s.Seen(), "\x1b]2;", "the output must not set the window title")
	s.Send("\x04")
	s.expectExit(0)
}

// If there is only one suggestion, Tab must insert it and append a space, unless the suggestion ends in a slash.
func TestTabAcceptsAUniqueSuggestion(t *testing.T) {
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
	s.expectExit(0)
}

// The first Tab must insert the prefix that all suggestions share. Pressing Tab repeatedly must step through the
// suggestions in order.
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
	s.Expect("say /app/o")
	s.Expect("/app/other")
	s.Send("\t\t\t\r\r")
	s.Expect("said [/app/other]")

	s.quit()
}

func TestTabWaitsForSlowSuggestions(t *testing.T) {
	dir := t.TempDir()
	touch(t, dir, "slow")
	s := start(t, dir)

	s.Send("say /app/ot")
	s.Expect("/app/ot")
	s.Expect(showCursor)
	s.Send("\t")
	s.Expect(showCursor)

	touch(t, dir, "go")
	s.Expect("say /app/other ")
	s.Send("x\r")
	s.Expect("said [/app/other|x]")
	s.quit()
}

func TestAltBackspaceDeletesAPathComponent(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("say /a/日本/c/\x1b\x7fx\r")
	s.Expect("said [/a/日本/x]")
	s.Expect("test> ")
	s.Send("say /a/日本/c\x1b\x7f\x1b\x7fx\r")
	s.Expect("said [/a/x]")
	s.quit()
}

func TestCtrlZKeepsTypedTextWhenJobControlIsUnavailable(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say be")
	s.Expect("say be")
	s.Send("\x1a")
	s.Expect("test> ")

	s.Send("fore\r")
	s.Expect("said [before]")
	s.quit()
}

func TestResizingLosesNoKeystrokes(t *testing.T) {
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
	s.quit()
}

func TestShellRunsCommandLongEnoughToFillTheWindow(t *testing.T) {
	s := start(t, t.TempDir())
	long := strings.Repeat("x", 1700)
	s.Send("say " + long + "\r")
	s.Until("the output", func() bool { return strings.Contains(s.Seen(), "said ["+long+"]") })
	assert.NotContains(t, s.Seen(), "too small", "go-prompt must not reject the window size")
	s.Expect("said [")
	s.quit()
}

func TestCtrlDExitsShellEvenIfMoreKeystrokesFollow(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("\x04\rsay never\r")
	s.expectExit(0)
}

func TestSIGINTActsLikeCtrlC(t *testing.T) {
	s := start(t, t.TempDir())

	s.Send("say never")
	s.Expect("never")

	for _, wait := range []string{"test> ", "woken"} {
		require.NoError(t, s.Cmd.Process.Signal(syscall.SIGINT))
		s.Expect(wait)
		if wait == "test> " {
			s.Send("sleep\r")
			s.Expect("sleeping")
		}
	}

	s.quit()
}

func TestShellExitsWhenTerminalClosesDuringACommand(t *testing.T) {
	s := start(t, t.TempDir())
	s.Send("sleep\r")
	s.Expect("sleeping")
	s.Close()
	s.expectExit(129)
}

// TestShellReadsAndRunsCommandsOnDumbTerminal checks that the shell works with TERM=dumb, and does not consume input
// that is meant for a running command.
func TestShellReadsAndRunsCommandsOnDumbTerminal(t *testing.T) {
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
	s.expectExit(0)
}

func TestTerminationSignalPreventsASubmittedLineFromRunning(t *testing.T) {
	s, ran := recordingShell(nil)
	e := &editor{Shell: s, completer: newCompleter(t.Context(), nil, nil), foreground: foreground{status: 143}}
	e.run(t.Context(), "say x")
	assert.Empty(t, *ran, "commands run after SIGTERM")
	e.foreground.status = 0
	e.run(context.Background(), "say x")
	assert.Len(t, *ran, 1, "commands run without a signal")
}
