//go:build unix

package transcript

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
)

// columns is the terminal width. It matches the manual's line width.
const columns = 100

// exitCodeMarker is embedded in bash's prompt. It carries the exit code and distinguishes the prompt from output.
const exitCodeMarker = `\001$?\002`

var (
	markedPrompt      = regexp.MustCompile("\x01(\\d+)\x02\\$ $")
	otherPrompt       = regexp.MustCompile(`(^|\n)(> |[\w.:-]+ /\S*> |.*\[y/N\] )$`)
	ansiEscapeRE      = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)
	wrappedMessageRE  = regexp.MustCompile(`(?m)^(zooctl|hint):(.* \n)+`)
	overwrittenTextRE = regexp.MustCompile(`(?m)^.*\r`)
)

// terminal is an interactive bash on a pseudo-terminal.
type terminal struct {
	master     *os.File
	chunks     chan []byte // closed when bash exits
	unread     string      // the output since the last step
	echo       string      // expected echo of the last input
	lastPrompt string      // the prompt shown after the last input
}

// screen is the terminal output that followed one input.
type screen struct {
	lines    []string
	prompt   string // empty while a command runs
	exitCode string // exit code of the last command; set only at bash's prompt
}

func (s *Sandbox) openTerminal() (*terminal, error) {
	bash := s.Command("--norc", "--noprofile", "--noediting", "+H", "-i")
	bash.Env = append(bash.Env, "PS1="+exitCodeMarker+bashPrompt, "PS2=> ", "HISTFILE=")
	master, err := ptyproc.Start(bash, 50, columns)
	if err != nil {
		return nil, err
	}

	t := &terminal{master: master, chunks: make(chan []byte)}
	go ptyproc.ReadChunks(master, t.chunks)
	s.t.Cleanup(func() {
		s.killProcesses()
		_ = bash.Process.Kill() // for systems without /proc, where killProcesses may miss it
		_ = bash.Wait()         // the error only reports the kill signal
		master.Close()
		for range t.chunks { // drain until ReadChunks returns
		}
	})

	_, err = t.await(func(s screen) bool { return s.prompt != "" }, s.Patience)
	return t, err
}

func (t *terminal) send(keys string) error {
	t.echo, t.lastPrompt = keys, ""
	if keys == ctrlC {
		t.echo = "^C"
	}
	_, err := t.master.WriteString(keys)
	return err
}

var errTimeout = errors.New("timed out waiting for the expected output")

// await reads output until the last input has been echoed and done returns true, or until limit elapses. On
// success it consumes the output, so that the next call starts with an empty screen.
func (t *terminal) await(done func(screen) bool, limit time.Duration) (screen, error) {
	timeout := time.After(limit)
	for {
		s := t.screen()
		if strings.Contains(t.unread, strings.TrimSuffix(t.echo, "\n")) && done(s) {
			t.unread, t.echo, t.lastPrompt = "", "", s.prompt
			return s, nil
		}

		select {
		case chunk, open := <-t.chunks:
			if !open {
				return s, errors.New("bash exited unexpectedly")
			}
			t.unread += string(chunk)
		case <-timeout:
			return s, errTimeout
		}
	}
}

func (t *terminal) screen() screen {
	text := strings.ReplaceAll(ansiEscapeRE.ReplaceAllString(t.unread, ""), "\r\n", "\n")
	text = overwrittenTextRE.ReplaceAllString(strings.Replace(text, t.echo, "", 1), "")
	// Unwrap messages, because their line breaks depend on the length of temporary paths.
	text = wrappedMessageRE.ReplaceAllStringFunc(text, strings.NewReplacer("\n", "").Replace)

	var s screen
	if m := markedPrompt.FindStringSubmatch(text); m != nil {
		text, s.prompt, s.exitCode = strings.TrimSuffix(text, m[0]), bashPrompt, m[1]
	} else if m := otherPrompt.FindStringSubmatch(text); m != nil {
		text, s.prompt = strings.TrimSuffix(text, m[2]), m[2]
	}
	if text = strings.Trim(text, "\n"); text != "" {
		s.lines = strings.Split(text, "\n")
	}
	return s
}
