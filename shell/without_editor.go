package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// continuationPrompt is the prompt for the second and later lines of a statement.
const continuationPrompt = "> "

// exitInterrupted is the status of a line that Ctrl-C has stopped.
const exitInterrupted = 128 + int(syscall.SIGINT)

// runWithoutEditor runs an interactive shell using only the terminal driver's line editing.
func (s *Shell) runWithoutEditor(ctx context.Context) int {
	f := &foreground{childHasSignals: s.Busy}
	defer s.listenForSignals(ctx, func(sig syscall.Signal) { f.deliver(sig) })()

	for f.exitStatus() == 0 && ctx.Err() == nil {
		lineCtx, leave := f.enter(ctx)
		text, err := s.readTyped(lineCtx)
		status := exitInterrupted
		if err == nil {
			s.addToHistory(text)
			status = s.Eval(lineCtx, text)
		}
		cancelled := lineCtx.Err() != nil
		leave()

		if status, ok := s.exitRequested(); ok {
			return status
		}
		if status == exitInterrupted {
			fmt.Fprintln(s.Out) // start a new line, since the terminal echoes no newline for Ctrl-C or Ctrl-D
		}

		switch {
		case errors.Is(err, io.EOF):
			return f.exitStatus()
		case errors.Is(err, input.ErrTruncated):
			s.lastStatus = s.fail(err)
		case err != nil && !cancelled:
			return s.fail(err)
		}
	}

	if ctx.Err() != nil {
		return s.fail(context.Cause(ctx))
	}
	return f.exitStatus()
}

// readTyped prompts for lines until a statement is complete, or the input ends within one.
func (s *Shell) readTyped(ctx context.Context) (string, error) {
	if s.Prompt != nil {
		fmt.Fprint(s.Out, s.Prompt())
	}
	for st := new(statement); ; fmt.Fprint(s.Out, continuationPrompt) {
		line, err := input.ReadLine(ctx, s.In)
		switch {
		case errors.Is(err, io.EOF) && st.text.Len() > 0: // running the incomplete text reports the error
			return st.text.String(), nil
		case err != nil:
			return "", err
		case st.add(line):
			return st.text.String(), nil
		case st.text.Len() > maxLine:
			return "", errTooLong
		}
	}
}
