//go:build linux || darwin

package shell

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// startWith starts the test shell in a directory that contains the given control files.
func startWith(t *testing.T, files ...string) session {
	t.Helper()
	dir := t.TempDir()
	for _, name := range files {
		touch(t, dir, name)
	}
	return start(t, dir)
}

// expectNextSaid checks the arguments of the next "say" command that runs.
func (s session) expectNextSaid(want string) {
	s.t.Helper()
	s.Expect("said [")
	s.Until("the arguments", func() bool { return strings.Contains(s.Seen(), "]\r\n") })
	got, _, _ := strings.Cut(s.Seen(), "]\r\n")
	assert.Equal(s.t, want, got, "arguments of the next command")
}

func TestCtrlCDiscardsCommandsTypedAhead(t *testing.T) {
	t.Parallel()

	s := startWith(t)
	s.Send("sleep\rsay never\r")
	s.Expect("sleeping")

	s.Send("\x03")
	s.Expect("test> ")
	s.Send("say next\r")
	s.expectNextSaid("next")
}

func TestCtrlCWithNothingTypedAheadPrintsNoNotice(t *testing.T) {
	t.Parallel()
	s := startWith(t)
	s.Send("sleep\r")
	s.Expect("sleeping")
	s.Send("\x03")
	s.Until("the prompt", func() bool { return strings.Contains(s.Seen(), "test> ") })
	assert.NotContains(t, s.Seen(), "did not run", "output after Ctrl-C")
}

// A program that reads keys in raw mode, such as ssh, can report Ctrl-C only through its exit code.
func TestOnlyExitCode130DiscardsCommandsTypedAhead(t *testing.T) {
	t.Parallel()

	s := startWith(t)
	s.Send("!exit 131\rsay first\r")
	s.expectNextSaid("first")
	s.Expect("test> ")

	s.Send("!exit 130\rsay never\r")
	s.Expect("entered together with it did not run")
	s.Send("say next\r")
	s.expectNextSaid("next")
}

func TestCtrlCEndsTheWaitForSuggestions(t *testing.T) {
	t.Parallel()
	s := startWith(t, "slow")
	s.Send("say /be\tx\r")
	s.Expect("say /be")
	s.Send("\x03say next\r")
	s.expectNextSaid("next")
}

func TestAbandonedCompletionRunsNoQueuedCommand(t *testing.T) {
	t.Parallel()
	s := startWith(t, "slow", "impatient")
	s.Send("say /be\tx\rsay never\r")
	s.Expect("the line was not run")
	s.Send("y\r")
	s.expectNextSaid("/bexy")
}

func TestKeysMayArriveInSlowPieces(t *testing.T) {
	t.Parallel()
	s := startWith(t)
	for _, piece := range []string{"say ''\x00\x1b[", "D\xe6\x97", "\xa5\x1b[20", "0~a\rb\x1b", "[201~b\x1b[", "\r"} {
		s.Send(piece)
		time.Sleep(2 * escapeTimeout)
	}
	s.expectNextSaid("日a\r\nbb")
}

func TestSelectionSurvivesBackgroundOutputAndResize(t *testing.T) {
	t.Parallel()

	s := startWith(t)
	s.Send("tell one &\rsay /\t\t")
	s.Expect("1 of 4")

	touch(t, s.dir, "one")
	s.Until("the background output", func() bool { return strings.Contains(s.Seen(), "there is one") })
	assert.NotContains(t, s.Seen(), disableBracketedPaste, "the editor must keep the terminal while it prints")

	s.Resize(20, 60)
	s.Send("\t\r x\r") // the first Enter only accepts the entry
	s.expectNextSaid("/app/other|x")
}

func TestTypedJSONContinuesOnTheNextLine(t *testing.T) {
	t.Parallel()
	for _, files := range [][]string{nil, {"dumb"}} {
		s := startWith(t, files...)
		s.Send("say /a {\rsay never\rsay /a [\r\t1\r]\r")
		s.expectNextSaid("/a|[\r\n\t1\r\n]")
	}
}

func TestOnlyLinesThatTheTerminalTruncatedAreRejected(t *testing.T) {
	testkind.Linux(t, "the terminal's line limit")
	t.Parallel()

	for _, files := range [][]string{nil, {"dumb"}} {
		t.Run(fmt.Sprint(files), func(t *testing.T) {
			t.Parallel()
			s := startWith(t, files...)
			typeDuringCommand := func(name, line string) {
				s.Send(fmt.Sprintf("!touch %[1]s.started; until [ -e %[1]s ]; do sleep 0.02; done\r", singleQuoted(s.dir+"/"+name)))
				s.Until("the command to start", func() bool { return exists(s.dir, name+".started") })
				s.Send(line + "\r")
				s.Until("a complete line in the terminal's buffer", func() bool { return s.Unread() > 0 })
				touch(t, s.dir, name)
			}

			fits := strings.Repeat("x", 4090)
			typeDuringCommand("first", "say "+fits)
			s.expectNextSaid(fits)
			s.Expect("test> ")

			typeDuringCommand("second", "say "+fits+"too long\rsay never")
			s.Expect("may have truncated")
			s.Expect("test> ")
			s.Send("say next\r")
			s.expectNextSaid("next")
		})
	}
}
