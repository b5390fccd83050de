package browse

import (
	"context"
	"io"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

// run runs a zooctl command in the background, against the ensemble being browsed. The command's messages and
// confirmation prompts appear at the bottom of the window.
func (p *page) run(words ...string) { p.runIn("/", words...) }

// runIn is like run, but resolves relative paths against dir.
func (p *page) runIn(dir string, words ...string) {
	if p.runningCommand != "" {
		p.addMessage("wait for the running command to finish")
		return
	}

	p.runningCommand, p.quitWarningShown = strings.Join(words, " "), false
	p.app.Shell.Dir = dir
	keyCount, inWord := p.keyCount, p.keyInWord

	p.window.Do(func(ctx context.Context) func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		stdio := &commandIO{page: p, ctx: ctx, answers: make(chan string, 1), keyCount: keyCount, keyInWord: inWord}
		status := p.app.Nested(cli.Streams{In: stdio, Out: stdio, Err: stdio, CanPrompt: true}).Run(ctx, words)
		return func() {
			p.runningCommand, p.commandFailed = "", status != 0
			if p.question == stdio.lastQuestion { // the command timed out while its question was open
				p.question = nil
			}
			p.startRead()
		}
	})
}

// commandIO connects the standard streams of a background command to the page.
type commandIO struct {
	page         *page
	ctx          context.Context // the command's context
	answers      chan string
	unread       string    // the unread rest of the user's last answer
	lastQuestion *question // the command's most recent question

	keyCount  int  // page.keyCount when the command started or was last answered
	keyInWord bool // the key that started the command was part of a word, so it may be accidental
}

// Write displays the command's output as a message. Output without a final newline is displayed as a
// confirmation prompt. Once the window has closed, output is saved in page.outputAfterClose instead.
func (c *commandIO) Write(b []byte) (int, error) {
	text := string(b)
	show := func() {
		if strings.HasSuffix(text, "\n") {
			c.page.addMessage(text)
			return
		}

		// If more keys followed the command key, it may have been the start of a word such as "deploy".
		strict := c.keyInWord || c.page.keyCount != c.keyCount
		c.lastQuestion = &question{
			text:   strings.TrimSuffix(text, " [y/N] "),
			strict: strict,
			onAnswer: func(yes bool) {
				c.keyCount = c.page.keyCount
				answer := "n\n"
				if yes {
					answer = "y\n"
				}
				c.answers <- answer
			},
		}
		c.page.question = c.lastQuestion
	}

	if !c.page.window.Update(show) {
		c.page.outputAfterClose.WriteString(text)
	}
	return len(b), nil
}

// Read blocks until the user answers the confirmation prompt, and then supplies "y\n" or "n\n".
func (c *commandIO) Read(b []byte) (int, error) {
	if c.unread == "" {
		select {
		case c.unread = <-c.answers:
		case <-c.ctx.Done():
			return 0, io.EOF
		}
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// addMessage shows a message at the bottom of the window until the next key press.
func (p *page) addMessage(message string) {
	for line := range strings.Lines(message) {
		line = strings.TrimSpace(line)
		if line != "" {
			p.messages = append(p.messages, line)
		}
	}
}
