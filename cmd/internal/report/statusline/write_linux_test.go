package statusline

import (
	"bufio"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// pauseFor stops the terminal's output as Ctrl-S does. resumed is closed once the output has been restarted.
func pauseFor(t *testing.T, terminal *os.File, duration time.Duration) (resumed <-chan struct{}) {
	fd := int(terminal.Fd())
	require.NoError(t, unix.IoctlSetInt(fd, unix.TCXONC, unix.TCOOFF), "pause the terminal")

	done := make(chan struct{})
	time.AfterFunc(duration, func() {
		defer close(done)
		assert.NoError(t, unix.IoctlSetInt(fd, unix.TCXONC, unix.TCOON), "resume the terminal")
	})
	return done
}

func TestLineWaitsForABusyTerminalButNotForAPausedOne(t *testing.T) {
	t.Setenv("TERM", "xterm")

	const busy, paused = 50 * time.Millisecond, time.Minute
	draw := func(l *Line) { l.Draw("second") }

	for name, c := range map[string]struct {
		pause  time.Duration
		during func(*Line)
		after  func(*Line) // may be nil
		want   []string    // the texts that occupy the row in turn
	}{
		"draw while busy":         {busy, draw, nil, []string{"first", "second"}},
		"erase while busy":        {busy, (*Line).Erase, nil, []string{"first", ""}},
		"draw while paused":       {paused, draw, nil, []string{"first"}},
		"draw again after pause":  {paused, draw, draw, []string{"first", "second"}},
		"erase after pause":       {paused, draw, (*Line).Erase, []string{"first", ""}},
		"erase again after pause": {paused, (*Line).Erase, (*Line).Erase, []string{"first"}},
	} {
		t.Run(name, func(t *testing.T) {
			master, terminal, err := ptyproc.Open()
			require.NoError(t, err, "open a terminal")
			defer master.Close()
			defer terminal.Close()

			synctest.Test(t, func(t *testing.T) {
				line := &Line{Terminal: terminal}
				line.Draw("first")

				resumed := pauseFor(t, terminal, c.pause)
				c.during(line)
				<-resumed
				if c.after != nil {
					c.after(line)
				}
			})

			const end = "$"
			must.Get(terminal.WriteString(end))(t)
			output := must.Get(bufio.NewReader(master).ReadString(end[0]))(t)

			texts := strings.Split(strings.TrimSuffix(output, end), eraseRow)[1:]
			assert.Equal(t, c.want, texts, "texts in the output %q", output)
		})
	}
}

func TestPrintDoesNotBlockOnAPausedTerminal(t *testing.T) {
	master, terminal, err := ptyproc.Open()
	require.NoError(t, err, "open a terminal")
	defer master.Close()
	defer terminal.Close()
	require.NoError(t, unix.IoctlSetInt(int(terminal.Fd()), unix.TCXONC, unix.TCOOFF), "pause the terminal")

	var returned atomic.Bool
	go func() {
		(&Line{Terminal: terminal}).Print("waiting")
		returned.Store(true)
	}()
	testwait.Until(t, "Print returns", returned.Load)
}
