package screen

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	tea "charm.land/bubbletea/v2"

	"github.com/zooctl/zooctl/shell"
)

// Page is the content of a window. Its methods and the callbacks of [Window.Do] run one at a time, so a page
// needs no locks. None of them may block.
type Page interface {
	// Key handles a key press. key is a name such as "a", "enter", "ctrl+c" or "pgdown".
	Key(key string)
	// Paste handles text that was pasted.
	Paste(text string)
	// Rows returns the content of a window of this size, top first.
	Rows(width, height int) []Row
}

// Terminal holds the streams and environment of the terminal that displays a page.
type Terminal struct {
	In      io.Reader
	Out     io.Writer
	Environ []string
}

// Window is a running page's handle to the terminal and the event loop.
type Window struct {
	ctx      context.Context
	program  *tea.Program
	tasks    sync.WaitGroup
	page     Page
	width    int
	height   int
	commands []tea.Cmd // run after the current Page method returns

	mu         sync.Mutex
	firstPanic *Panic
}

// Panic wraps a panic in a page. [Run] re-raises it after restoring the terminal.
type Panic struct {
	Value any
	stack []byte
}

func (p *Panic) Error() string { return fmt.Sprint(p.Value) }

// Stack returns the stack trace of the original panic.
func (p *Panic) Stack() []byte { return p.stack }

// Run displays the page returned by start until the page calls [Window.Close] or ctx is done. It then cancels
// the page's background tasks and waits for them.
func Run(ctx context.Context, t Terminal, start func(*Window) Page) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	w := &Window{ctx: ctx}
	w.program = tea.NewProgram(model{w}, tea.WithContext(ctx), tea.WithInput(t.In), tea.WithOutput(t.Out),
		// No signal handler is needed, because the caller cancels ctx on signals.
		tea.WithEnvironment(withBooleanNoColor(t.Environ)), tea.WithoutSignalHandler())

	w.callRecovering(func() { w.page = start(w) })
	var err error
	if w.firstPanic == nil {
		_, err = w.program.Run()
	}

	ended := context.Cause(ctx)
	cancel()
	w.tasks.Wait()

	if w.firstPanic != nil {
		panic(w.firstPanic)
	}
	if ended != nil && errors.Is(err, tea.ErrProgramKilled) {
		return ended
	}
	return err
}

// withBooleanNoColor normalizes any non-empty NO_COLOR to "1", because bubbletea treats values such as "yes"
// as false.
func withBooleanNoColor(environ []string) []string {
	environ = slices.Clone(environ)
	for i, variable := range environ {
		if value, ok := strings.CutPrefix(variable, "NO_COLOR="); ok && value != "" {
			environ[i] = "NO_COLOR=1"
		}
	}
	return environ
}

// Do runs f in a goroutine, with a context that is cancelled when the window closes. If f returns a non-nil
// callback, it runs on the event loop and may modify the page.
func (w *Window) Do(f func(ctx context.Context) func()) {
	w.tasks.Go(func() { // f must return once the context is done
		w.callRecovering(func() {
			if then := f(w.ctx); then != nil {
				w.program.Send(callbackMsg(then))
			}
		})
	})
}

// Update runs f on the event loop and waits for it. It returns false if the window closed before f ran. Call
// it only from a background task, such as one started by [Window.Do].
func (w *Window) Update(f func()) bool {
	var once sync.Once
	done := make(chan struct{})
	w.program.Send(callbackMsg(func() {
		once.Do(func() {
			defer close(done)
			f()
		})
	}))

	select {
	case <-done:
		return true
	case <-w.ctx.Done():
		missed := false
		once.Do(func() { missed = true })
		return !missed
	}
}

// Lend suspends the page and runs f with exclusive use of the terminal, for example to open an editor. When f
// returns, the page resumes and the callback then runs on the event loop.
func (w *Window) Lend(f func(ctx context.Context), then func()) {
	run := terminalTask(func() { w.callRecovering(func() { f(w.ctx) }) })
	w.commands = append(w.commands, tea.Exec(run, func(error) tea.Msg { return callbackMsg(then) }))
}

// Copy puts text on the clipboard, if the terminal permits that.
func (w *Window) Copy(text string) { w.commands = append(w.commands, tea.SetClipboard(text)) }

// Close makes [Run] return once the current Page method has returned.
func (w *Window) Close() { w.commands = append(w.commands, tea.Quit) }

// callRecovering calls f. If f panics, it records the panic and quits the event loop, so that the terminal is
// restored.
func (w *Window) callRecovering(f func()) {
	defer func() {
		value := recover()
		if value == nil {
			return
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.firstPanic == nil {
			w.firstPanic = &Panic{value, debug.Stack()}
			go w.program.Quit() // Quit blocks until the event loop receives it or exits
		}
	}()
	f()
}

// callbackMsg is a function to run on the event loop.
type callbackMsg func()

// terminalTask is a function that runs with exclusive use of the terminal.
type terminalTask func()

func (t terminalTask) Run() error {
	t()
	return nil
}

func (terminalTask) SetStdin(io.Reader)  {}
func (terminalTask) SetStdout(io.Writer) {}
func (terminalTask) SetStderr(io.Writer) {}

// model adapts a Page to bubbletea.
type model struct{ *Window }

func (model) Init() tea.Cmd { return nil }

func (m model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	m.callRecovering(func() {
		switch msg := msg.(type) {
		case tea.WindowSizeMsg:
			m.width, m.height = msg.Width, msg.Height
		case tea.KeyPressMsg:
			if msg.String() == "ctrl+z" {
				// tea.Suspend is unsuitable, because it waits for SIGCONT, which may never come.
				m.Lend(func(context.Context) { shell.Stop() }, nil)
				return
			}
			m.page.Key(msg.String())
		case tea.PasteMsg:
			m.page.Paste(msg.Content)
		case callbackMsg:
			if msg != nil {
				msg()
			}
		}
	})

	commands := m.commands
	m.commands = nil
	return m, tea.Batch(commands...)
}

func (m model) View() tea.View {
	var lines []string
	m.callRecovering(func() {
		for _, row := range m.page.Rows(m.width, m.height) {
			if len(lines) < m.height {
				lines = append(lines, row.renderLine(m.width))
			}
		}
	})
	v := tea.NewView(strings.Join(lines, "\n"))
	v.AltScreen = true
	return v
}
