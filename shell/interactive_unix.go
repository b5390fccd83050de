//go:build linux || darwin

package shell

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// Interactive reads lines from a terminal, In, and runs them until the user leaves, the terminal is lost, ctx
// ends, or SIGTERM or SIGHUP comes. After a signal the status is 128 plus its number. A line that fails does
// not end it. The line editor needs a capable terminal, and standard output as Out, because the library writes
// only there. Otherwise lines are read without an editor.
func (s *Shell) Interactive(ctx context.Context) int {
	s.typed = openHistory(s.History, s.noHistory)
	term, ok := s.editable()
	if !ok {
		return s.plain(ctx)
	}
	defer term.close()
	if s.Muffle != nil {
		defer s.Muffle()()
	}
	s.Beside()
	s.beside.busy = s.Busy
	e := newEditor(ctx, s, term)
	defer e.completer.close()
	s.shown.Store(e.completer)
	defer s.shown.Store(nil)
	defer e.listen(ctx)()
	return e.loop(ctx)
}

// editable opens the terminal if it supports the line editor.
func (s *Shell) editable() (*terminal, bool) {
	in, reads := s.In.(*os.File)
	out, writes := s.Out.(*os.File)
	if !reads || !writes || out.Fd() != os.Stdout.Fd() || os.Getenv("TERM") == "dumb" || os.Getenv("TERM") == "" {
		return nil, false
	}
	// The library opens the controlling terminal, and panics if there is none.
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return nil, false
	}
	_ = tty.Close() // it was only a test
	if !isTerminal(out) {
		return nil, false
	}
	term, err := openTerminal(in)
	if err != nil {
		return nil, false
	}
	if term.GetWinSize().Row < minRows {
		term.close()
		return nil, false
	}
	return term, true
}

// loop runs one line after the other.
func (e *editor) loop(ctx context.Context) int {
	for {
		line, more := e.readStatement()
		if !more {
			return e.end()
		}
		e.completer.forget()
		e.run(ctx, line)
		if status, ok := e.left(); ok {
			return status
		}
		if status := e.end(); status != 0 {
			return status
		}
	}
}

// readStatement lets the user edit lines until the statement is complete. Ctrl-C drops all of them.
func (e *editor) readStatement() (text string, more bool) {
	var st statement
	for {
		line, more := e.read(st.text.Len() > 0)
		switch {
		case !more && (st.text.Len() == 0 || e.end() != 0):
			return "", false
		case !more: // Ctrl-D: running the incomplete text reports the error
			return st.text.String(), true
		case e.dropped:
			st = statement{}
		case st.add(line), st.text.Len() > maxLine:
			return st.text.String(), true
		}
	}
}

// run runs a line, which an interrupt can end. Completion stops for that time.
func (e *editor) run(ctx context.Context, line string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	e.mu.Lock()
	e.cancel = cancel
	if e.status != 0 { // a signal came after the line
		cancel()
	}
	e.mu.Unlock()
	if e.completer.rest(ctx) && e.evalEntered(ctx, line) == 128+int(syscall.SIGINT) {
		fmt.Fprintln(e.Out) // the terminal has shown ^C
	}
	e.mu.Lock()
	e.cancel = nil
	e.mu.Unlock()
}

// evalEntered runs what Enter has ended. Of several pasted statements none runs if one is invalid, and
// the first failure drops the rest, as in a script.
func (e *editor) evalEntered(ctx context.Context, text string) (status int) {
	if len(text) > maxLine {
		return e.fail(errTooLong)
	}
	all := splitStatements(text)
	for _, line := range all {
		if _, status := e.commands(line); status != 0 {
			e.remember(line)
			return status
		}
	}
	for i, line := range all {
		e.remember(line)
		status = e.Eval(ctx, line)
		if _, left := e.left(); left || ctx.Err() != nil {
			break
		}
		if status != 0 && i+1 < len(all) {
			e.notice("a pasted line has failed, so the lines after it did not run")
			break
		}
	}
	return status
}

// end returns the status with which the shell must end, or 0.
func (e *editor) end() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.status == 0 && e.term.isGone() {
		return 128 + int(syscall.SIGHUP)
	}
	return e.status
}

// listen handles signals until the returned function is called.
func (e *editor) listen(ctx context.Context) (stop func()) {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGWINCH)
	if !signal.Ignored(syscall.SIGTSTP) {
		signal.Notify(signals, syscall.SIGTSTP) // see Stop
	}
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case sig := <-signals:
				e.act(sig)
			case <-ctx.Done():
				e.act(syscall.SIGTERM)
				<-done
				return
			case <-done:
				return
			}
		}
	})
	return func() {
		signal.Stop(signals)
		close(done)
		wg.Wait()
	}
}

func (e *editor) act(sig os.Signal) {
	number, _ := sig.(syscall.Signal) // they all are
	e.mu.Lock()
	cancel := e.cancel
	busy := cancel != nil && e.Busy != nil && e.Busy()
	if number == syscall.SIGTERM || number == syscall.SIGHUP {
		e.status = 128 + int(number)
	}
	e.mu.Unlock()
	switch {
	case number == syscall.SIGTSTP && cancel == nil:
		e.term.inject(string(rune(keyStop)))
	case number == syscall.SIGTSTP && !busy:
		Stop()
	case cancel != nil && number != syscall.SIGWINCH && !busy:
		cancel()
	case cancel == nil && number == syscall.SIGINT:
		e.term.inject(string(rune(keyInterrupt)))
	case cancel == nil:
		e.term.inject(leaveKey)
	}
}
