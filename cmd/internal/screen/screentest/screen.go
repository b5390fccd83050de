//go:build linux || darwin

// Package screentest runs a full-screen program in a terminal emulator, so that tests can check the screen. See
// [Start].
package screentest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"charm.land/cvt"

	"github.com/zooctl/zooctl/internal/testutil/ptytest"
)

// Screen is an emulated terminal with a program running on it.
type Screen struct {
	*ptytest.Terminal
	t              testing.TB
	vt             *cvt.SafeEmulator
	processedBytes int // bytes of output that the emulator has processed
	replyForwarder sync.WaitGroup
}

// Start runs cmd on an emulated terminal of the given size.
func Start(t testing.TB, cmd *exec.Cmd, columns, rows int) *Screen {
	t.Helper()
	s := &Screen{t: t, vt: cvt.NewSafeEmulator(columns, rows)}
	s.Terminal = ptytest.StartSized(t, cmd, uint16(rows), uint16(columns))

	s.replyForwarder.Go(func() { // forwards the emulator's replies to terminal queries until it is closed
		b := make([]byte, 256)
		for {
			n, err := s.vt.Read(b)
			if err != nil {
				return
			}
			s.Answer(string(b[:n]))
		}
	})

	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the screen shows:\n" + s.Text())
		}
		_ = s.vt.Close()
		s.replyForwarder.Wait()
	})
	return s
}

// Text returns the screen contents without trailing spaces.
func (s *Screen) Text() string {
	seen := s.Seen()
	_, _ = s.vt.Write([]byte(seen[s.processedBytes:])) // it cannot fail
	s.processedBytes = len(seen)
	lines := strings.Split(s.vt.String(), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " \r")
	}
	return strings.Join(lines, "\n")
}

// Shows waits until the screen shows a text.
func (s *Screen) Shows(text string) {
	s.t.Helper()
	s.Until(text, func() bool { return strings.Contains(s.Text(), text) })
}

// Hides waits until the screen no longer shows a text.
func (s *Screen) Hides(text string) {
	s.t.Helper()
	s.Until("the end of "+text, func() bool { return !strings.Contains(s.Text(), text) })
}

// Golden waits until the screen shows text, and then until it equals the golden file testdata/NAME. Before
// the comparison, digits in timestamps, IDs and addresses are replaced with 9, and each of masks is applied.
// With ZOOCTL_UPDATE_SCREENS=yes, Golden writes the file instead.
func (s *Screen) Golden(name, text string, masks ...func(string) string) {
	s.t.Helper()
	s.Shows(text)

	masked := func() string {
		shown := maskVolatile(s.Text())
		for _, mask := range masks {
			shown = mask(shown)
		}
		return shown + "\n"
	}
	file := filepath.Join("testdata", name)

	if os.Getenv("ZOOCTL_UPDATE_SCREENS") != "" {
		last, since := "", time.Now()
		s.Until("a screen that stays as it is", func() bool {
			if now := masked(); now != last {
				last, since = now, time.Now()
			}
			return time.Since(since) > time.Second
		})
		if err := os.WriteFile(file, []byte(masked()), 0o644); err != nil {
			s.t.Fatal(err)
		}
		return
	}

	want, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatal(err)
	}
	s.Until("the screen in "+file, func() bool { return masked() == string(want) })
}

var volatilePattern = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d|0x[0-9a-f]+|127\.0\.0\.1:\d+`)

// maskVolatile masks timestamps, hexadecimal IDs and local addresses.
func maskVolatile(text string) string {
	return volatilePattern.ReplaceAllStringFunc(text, func(m string) string {
		if strings.HasPrefix(m, "0x") {
			return "0x9"
		}
		return regexp.MustCompile(`\d`).ReplaceAllString(m, "9")
	})
}
