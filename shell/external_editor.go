//go:build linux || darwin || windows

package shell

import (
	"context"
	"errors"
	"os"
	"strings"
)

// editExternally lets the user change the typed line in $VISUAL or $EDITOR. The result replaces the line, and
// runs only after Enter.
func (e *editor) editExternally(ctx context.Context) {
	e.background.setInterrupt(nil)
	e.completer.reset()

	ctx, leave := e.foreground.enter(ctx)
	defer leave()
	if e.System == nil || !e.completer.awaitIdle(ctx) {
		return
	}

	text, err := e.runEditor(ctx, fromEditor(e.input.text()))
	if err != nil {
		e.notice("the line is unchanged: " + err.Error())
		return
	}

	e.replacementLine = toEditor(text)
	e.term.inject(replaceLineKey)
}

func (e *editor) runEditor(ctx context.Context, text string) (string, error) {
	f, err := os.CreateTemp("", "zooctl-line-*.txt")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.Remove(f.Name()) }() // the editor may have moved it

	_, err = f.WriteString(text + "\n")
	if err := errors.Join(err, f.Close()); err != nil {
		return "", err
	}

	if e.System(ctx, editorCommand(f.Name()), nil) != 0 {
		return "", errors.New("the editor exited with an error")
	}

	if info, err := os.Stat(f.Name()); err == nil && info.Size() > maxLine {
		return "", errTooLong
	}
	edited, err := os.ReadFile(f.Name())
	return strings.TrimRight(string(edited), "\r\n"), err
}
