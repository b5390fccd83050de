//go:build linux || darwin

package screen_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	_ "github.com/zooctl/zooctl/internal/testutil/testenv"
)

// TestMain runs a full-screen program instead of the tests if PANIC_IN is set. The variable selects where the program
// panics.
func TestMain(m *testing.M) {
	where := os.Getenv("PANIC_IN")
	if where == "" {
		os.Exit(m.Run())
	}

	defer func() {
		if bad, ok := recover().(*screen.Panic); ok {
			fmt.Printf("caught %v, with %d bytes of stack\n", bad, len(bad.Stack()))
			os.Exit(3)
		}
	}()

	terminal := screen.Terminal{In: os.Stdin, Out: os.Stdout, Environ: os.Environ()}
	err := screen.Run(context.Background(), terminal, func(w *screen.Window) screen.Page { return &panickingPage{w, where, false} })
	fmt.Println("no panic:", err)
	os.Exit(1)
}

type panickingPage struct {
	window *screen.Window
	where  string
	typed  bool
}

func (p *panickingPage) Key(string) {
	p.typed = true
	switch p.where {
	case "key":
		panic("oops")
	case "task":
		p.window.Do(func(context.Context) func() { panic("oops") })
	case "lend":
		p.window.Lend(func(context.Context) { panic("oops") }, nil)
	}
}

func (p *panickingPage) Paste(string) {}

func (p *panickingPage) Rows(int, int) []screen.Row {
	if p.typed && p.where == "rows" {
		panic("oops")
	}
	return []screen.Row{screen.Text("ready")}
}

// TestPanicRestoresTheTerminal checks that a panic in any callback restores the terminal and reaches the caller of
// Run.
func TestPanicRestoresTheTerminal(t *testing.T) {
	for _, where := range []string{"key", "task", "rows", "lend"} {
		t.Run(where, func(t *testing.T) {
			cmd := exec.Command(os.Args[0])
			cmd.Env = append(os.Environ(), "PANIC_IN="+where, "TERM=xterm-256color", "GORACE=atexit_sleep_ms=0")
			s := screentest.Start(t, cmd, 80, 24)
			s.Shows("ready")

			s.Send("x")
			s.Shows("caught oops")
			s.Hides("ready")
			assert.Equal(t, 3, s.Ends(), "exit code")
		})
	}
}
