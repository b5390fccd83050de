package browse

import (
	"context"
	"io"
	"strings"

	"github.com/zooctl/zooctl/cmd/cli"
)

// run runs a zooctl command on this ensemble. Its messages and questions appear at the bottom of the window.
func (p *page) run(words ...string) { p.runIn("/", words...) }

// runIn is run with relative paths that start at dir.
func (p *page) runIn(dir string, words ...string) {
	if p.running != "" {
		p.addMessage("one command at a time")
		return
	}
	p.running, p.warned = strings.Join(words, " "), false
	p.app.Shell.Dir = dir
	p.window.Do(func(ctx context.Context) func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		talk := &commandIO{page: p, ctx: ctx, answers: make(chan string, 1)}
		p.app.Nested(cli.Streams{In: talk, Out: talk, Err: talk, CanPrompt: true}).Run(ctx, words)
		return func() {
			p.running, p.prompt = "", nil
			p.read()
		}
	})
}

// commandIO is the stdin and stderr of a command that runs in the background.
type commandIO struct {
	page    *page
	ctx     context.Context // of the command
	answers chan string
	left    string // the unread rest of the user's last answer
}

// Write shows text. Text without a final newline is a question.
func (t *commandIO) Write(b []byte) (int, error) {
	text := string(b)
	show := func() {
		if strings.HasSuffix(text, "\n") {
			t.page.addMessage(text)
			return
		}
		t.page.prompt = &prompt{question: text, done: func(typed string) { t.answers <- typed + "\n" }}
	}
	if !t.page.window.Update(show) {
		t.page.outputAfterClose.WriteString(text)
	}
	return len(b), nil
}

// Read returns what was typed.
func (t *commandIO) Read(b []byte) (int, error) {
	if t.left == "" {
		select {
		case t.left = <-t.answers:
		case <-t.ctx.Done():
			return 0, io.EOF
		}
	}
	n := copy(b, t.left)
	t.left = t.left[n:]
	return n, nil
}

// prompt is a line that is typed at the bottom of the window.
type prompt struct {
	question, typed string
	done            func(typed string) // gets "" if the user cancels
	mayBeEmpty      bool               // "" is an answer, so cancelling does not call done
}

func (p *page) typeInto(key string) {
	q := p.prompt
	switch key {
	case "enter":
		p.prompt = nil
		q.done(q.typed)
	case "esc", "ctrl+c":
		p.prompt = nil
		if !q.mayBeEmpty {
			q.done("")
		}
	case "backspace":
		if r := []rune(q.typed); len(r) > 0 {
			q.typed = string(r[:len(r)-1])
		}
	case "ctrl+u":
		q.typed = ""
	case "space":
		q.typed += " "
	default:
		if len([]rune(key)) == 1 {
			q.typed += key
		}
	}
}

// addMessage adds a message. Messages stay until the next key.
func (p *page) addMessage(message string) {
	for line := range strings.Lines(message) {
		if line = strings.TrimSpace(line); line != "" {
			p.messages = append(p.messages, line)
		}
	}
}
