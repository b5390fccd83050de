//go:build linux || darwin || windows

package shell

import (
	"context"
	"fmt"
	"os"
	"syscall"

	xterm "golang.org/x/term"
)

// Interactive reads and runs lines from the terminal In until the user exits, the terminal is lost, ctx is
// done, or SIGTERM or SIGHUP arrives. After a signal it returns 128 plus the signal number. A failing line
// does not stop the shell.
//
// The line editor requires a capable terminal, and Out must be os.Stdout.
// Otherwise lines are read without an editor.
func (s *Shell) Interactive(ctx context.Context) int {
	s.history, s.interactive = openHistory(s.History, s.warnNoHistory), true

	term, ok := s.openEditorTerminal()
	if !ok {
		return s.runWithoutEditor(ctx)
	}
	defer term.close()

	s.Beside()
	s.background.busy = s.Busy

	e := newEditor(ctx, s, term)
	defer e.completer.close()
	s.activeCompleter.Store(e.completer)
	defer s.activeCompleter.Store(nil)
	defer s.listenForSignals(ctx, e.handleSignal)()

	return e.loop(ctx)
}

// openEditorTerminal opens the terminal if it supports the line editor.
func (s *Shell) openEditorTerminal() (*terminal, bool) {
	in, reads := s.In.(*os.File)
	out, writes := s.Out.(*os.File)
	if !reads || !writes || out.Fd() != os.Stdout.Fd() || os.Getenv("TERM") == "dumb" || !hasCapableTerminal() {
		return nil, false
	}
	if !xterm.IsTerminal(int(out.Fd())) {
		return nil, false
	}

	term, err := openTerminal(in)
	if err != nil {
		return nil, false
	}
	if _, rows := term.windowSize(); rows < minRows {
		term.close()
		return nil, false
	}
	return term, true
}

// loop reads and runs statements until the shell exits, and returns the exit code.
func (e *editor) loop(ctx context.Context) int {
	for {
		line, more := e.readStatement(ctx)
		if !more {
			return e.exitStatus()
		}

		e.completer.reset()
		// A recalled line is shown for confirmation instead of run. Lines with secrets are not in the
		// history, so !! may not be the line that ran last.
		switch recalled, err := expandHistoryReference(line, e.history.lines); {
		case err != nil:
			e.lastStatus = e.fail(err)
		case recalled != "":
			e.recalledLine = recalled
		case e.run(ctx, line):
			if e.term.keys.discardCommands() {
				e.notice("the command was interrupted, so the lines entered together with it did not run")
			}
			e.term.keys = keyDecoder{} // the terminal driver has discarded only the input that was still unread
		}

		if status, ok := e.exitRequested(); ok {
			return status
		}
		if status := e.exitStatus(); status != 0 {
			return status
		}
	}
}

// readStatement lets the user edit lines until the statement is complete. Ctrl-C drops all of them.
func (e *editor) readStatement(ctx context.Context) (text string, more bool) {
	e.makeRaw()
	defer e.term.restore()

	var st statement
	for {
		line, more := e.read(ctx, st.text.Len() > 0)
		switch {
		case !more && (st.text.Len() == 0 || e.exitStatus() != 0):
			return "", false
		case !more: // Ctrl-D: running the incomplete text reports the error
			return st.text.String(), true
		case e.statementDiscarded:
			st = statement{}
		case st.add(line), st.text.Len() > maxLine:
			return st.text.String(), true
		}
	}
}

// run runs a line as the interruptible foreground activity. It first waits for any completion call to return.
func (e *editor) run(ctx context.Context, line string) (interrupted bool) {
	ctx, leave := e.foreground.enter(ctx)
	defer leave()
	if e.completer.awaitIdle(ctx) && e.evalEntered(ctx, line) == exitInterrupted {
		fmt.Fprintln(e.Out) // start a new line after the ^C that the terminal echoed
		return true
	}
	return ctx.Err() != nil
}

// evalEntered runs the submitted text, which may contain several pasted statements. A syntax error in any of
// them prevents all from running. As in a script, the first failure skips the rest.
func (e *editor) evalEntered(ctx context.Context, text string) (status int) {
	if len(text) > maxLine {
		return e.fail(errTooLong)
	}

	all := splitStatements(text)
	for _, line := range all {
		if _, status := e.parseAndCheck(line); status != 0 {
			e.addToHistory(line)
			e.history.latest = text // Up recalls the whole paste
			return status
		}
	}

	for i, line := range all {
		e.addToHistory(line)
		status = e.Eval(ctx, line)
		if _, left := e.exitRequested(); left || ctx.Err() != nil {
			break
		}
		if status != 0 && i+1 < len(all) {
			e.notice("a pasted line has failed, so the lines after it did not run")
			break
		}
	}
	return status
}

// exitStatus returns the code with which the shell must exit, or 0 to keep running.
func (e *editor) exitStatus() int {
	status := e.foreground.exitStatus()
	if status == 0 && e.term.hungUp {
		return 128 + int(syscall.SIGHUP)
	}
	return status
}

// handleSignal delivers a signal to the running command. While a line is being edited, it injects the
// equivalent key instead.
func (e *editor) handleSignal(sig syscall.Signal) {
	switch {
	case e.foreground.deliver(sig):
	case isStopSignal(sig):
		e.term.inject(string(rune(keySuspend)))
	case sig == syscall.SIGINT:
		e.term.inject(interruptSignalKey)
	case sig == syscall.SIGTERM, sig == syscall.SIGHUP:
		e.term.inject(exitInputKey)
	default: // the window was resized
		e.term.wake()
	}
}
