package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Suggestion is a possible completion of the word that is being typed.
type Suggestion struct {
	Text        string // the whole word, unquoted
	Description string // a short description, or ""
	Open        bool   // the word may continue, as after a directory: do not insert a blank after it
	Parent      bool   // it is a directory with children: insert a / after it
	Ephemeral   bool   // it is an ephemeral znode, which has a colour of its own
	Total       int    // set on the first suggestion only: the number of matches, including any omitted from the list
	Hidden      bool   // it is not shown, and only limits the common prefix that Tab inserts
}

// Shell reads and runs lines. In, Out, Err and Run are required.
type Shell struct {
	In       io.Reader // a terminal for Interactive
	Out, Err io.Writer
	Prompt   func() string // shown before each line on a terminal

	// Warn reports whether to draw the prompt in red, as a warning that commands can do harm. It may be nil.
	Warn func() bool

	History string // the file for typed lines; "" for none

	// Run runs the words of a line and returns its status. It reports errors itself.
	Run func(ctx context.Context, words []string) int
	// Start runs a command followed by & in the background and returns immediately. The command should write
	// its output to [Shell.Beside], so that it does not overwrite the line being edited. If Start is nil,
	// background commands are rejected.
	Start func(ctx context.Context, words []string) int
	// Redirect is like Run with redirected input or output. A nil in or out means the shell's own stream. If
	// Redirect is nil, redirection is rejected.
	Redirect func(ctx context.Context, words []string, in io.Reader, out io.Writer) int
	// System runs a line with the system's shell and returns its status. The line reads from in, or from the
	// input of this shell if in is nil. If System is nil, there is no system shell.
	System func(ctx context.Context, line string, in io.Reader) int
	// ReadsInput reports whether the words after a "|" are one of this shell's own commands that reads stdin.
	// Such a command is run with Redirect rather than by the system shell. ReadsInput may be nil.
	ReadsInput func(words []string) bool
	// MayPrompt reports whether a command may ask a question before it prints anything. The rest of its pipeline
	// then starts with the first output, because a pager would hide the question and read the answer. It may be nil.
	MayPrompt func(words []string) bool
	// Complete returns the completions of the last word, which is "" at the start of a new word. It must call
	// [Later] before blocking, and return when ctx is done. Calls never overlap with each other or with Run.
	Complete func(ctx context.Context, words []string) []Suggestion
	// CompleteFile is like Complete for the name of a file after > or >>. It may be nil.
	CompleteFile func(ctx context.Context, word string) []Suggestion

	// FindCommand returns the indexes of the words that form the command name. known is false if the last of
	// them is not a valid command. It is called on every key press and must not block. If it is nil, there is
	// no syntax highlighting.
	FindCommand func(words []string) (names []int, known bool)
	// IsMissingPath reports whether word is a path argument of the command and does not exist. The shell uses
	// it with FindCommand to detect an operator typed without spaces. For example, "rm /old;get /keep" would
	// delete /keep, so it is rejected if "/old;get" does not exist and "get" is a command. IsMissingPath may be nil.
	IsMissingPath func(words []string, word string) bool
	// ProbePath is like IsMissingPath, but it is called just before each command runs, so an earlier command of
	// the line can create the path. An error is passed to Fail and stops the line. ProbePath may be nil.
	ProbePath func(ctx context.Context, words []string, word string) (missing bool, err error)
	// Check is called for each command before any part of the line runs. systemCommand is the text that the
	// system shell would run, if any, and words is empty after "!". An error rejects the line. Check may be nil.
	Check func(words []string, systemCommand string) error
	// OnLine is called with each line before it runs. It may be nil.
	OnLine func(line string)
	// OnStop is called with the number of a script's failed line, if commands are known to follow it. It is not
	// called for exit code 1, which is the answer of a test, or for a broken pipe. It may be nil.
	OnStop func(line int)

	// OnMessage shows a message to the user that is not an error; nil writes it to Err.
	OnMessage func(text string)

	// Fail reports a read error, syntax error or cancellation, and returns the exit code.
	Fail func(err error) int
	// Leave reports whether the last command asked the shell to exit, and with which exit code.
	Leave func() (status int, ok bool)
	// Secret reports whether a line may contain a secret. Such a line is not stored in the history, and no
	// message repeats it.
	Secret func(line string) bool
	// SuspendSignals suspends the rest of the program's signal handling until restore is called, so that
	// Interactive can handle signals itself.
	SuspendSignals func() (restore func())
	// Busy reports whether the running command handles signals.
	Busy func() bool
	// Interrupted returns an error once a signal has asked a script to stop, even if the running command has
	// handled the signal. If commands remain, the error is passed to Fail instead of running them. It may be nil.
	Interrupted func() error

	lastStatus      int  // the status of the last command
	interactive     bool // the lines are typed at a prompt
	history         *history
	warnedNoHistory bool // the warning that the history cannot be saved was printed
	backgroundOnce  sync.Once
	background      *backgroundOutput
	activeCompleter atomic.Pointer[completer] // non-nil while the line editor is active
}

// completeWords completes the words returned by [splitPartial]. It offers nothing for system shell commands.
func (s *Shell) completeWords(ctx context.Context, words []string) []Suggestion {
	isOwnCommand := func() bool {
		return len(words) > 2 && s.ReadsInput != nil && s.ReadsInput(words[1:len(words)-1])
	}
	switch operator := words[0]; {
	case systemPrefixByOperator[operator] == "":
	case operator == "|" && isOwnCommand():
		words = words[1:]
	case operator != "|" && len(words) == 2 && s.CompleteFile != nil:
		return s.CompleteFile(ctx, words[1])
	default:
		return nil
	}

	if s.Complete == nil {
		return nil
	}
	return s.Complete(ctx, words)
}

// Renew updates the visible suggestions, because the results of Complete have changed. Any goroutine may call
// it.
func (s *Shell) Renew() {
	if c := s.activeCompleter.Load(); c != nil {
		c.invalidate()
	}
}

// Hide hides the suggestions until the next key. Any goroutine may call it.
func (s *Shell) Hide() {
	if c := s.activeCompleter.Load(); c != nil {
		c.hide()
	}
}

// maxLine is the maximum length of a line, in bytes. It has room for a value of a megabyte in which every
// character is quoted.
const maxLine = 4 << 20

// exitUsage is the status of an invalid line if Fail is nil.
const exitUsage = 64

// Eval runs the commands of a line one after the other. It returns the status of the last one that ran, and 0
// for an empty line.
func (s *Shell) Eval(ctx context.Context, line string) (status int) {
	commands, status := s.parseAndCheck(line)
	if status != 0 {
		return status
	}

	if s.OnLine != nil {
		s.OnLine(line)
	}
	return s.runAll(ctx, line, commands)
}

// parseAndCheck parses and validates a line. If the line is invalid, it reports the error and returns a
// nonzero exit code.
func (s *Shell) parseAndCheck(line string) ([]command, int) {
	startsCommand := s.startsCommand
	if s.interactive {
		startsCommand = nil
	}
	commands, err := parseWith(line, startsCommand)

	if forSh := s.checkShSyntax(line); forSh != nil {
		// If both parsers found a mistake, report the one that comes first in the line.
		if other, ok := errors.AsType[*SyntaxError](err); !ok || forSh.Column <= other.Column {
			err = forSh
		}
	}

	if err == nil {
		err = s.checkSupported(commands)
	}
	if err == nil && s.IsMissingPath != nil {
		isMissing := func(words []string, word string) (bool, error) { return s.IsMissingPath(words, word), nil }
		err = s.checkUnspaced(line, isMissing, commands...)
	}

	if err != nil {
		return nil, s.reject(line, err)
	}
	return commands, 0
}

// reject reports why line is invalid, and returns the exit code.
func (s *Shell) reject(line string, err error) int {
	bad, ok := errors.AsType[*SyntaxError](err)
	hasFix := ok && bad.fix != ""
	if hasFix && s.Secret != nil && s.Secret(line) {
		bad.fix = "" // the suggested fix would repeat the secret
	}
	s.lastStatus = s.fail(err)
	return s.lastStatus
}

// runAll runs the commands of line in order, honouring && and ||. It returns the exit code of the last one that ran.
func (s *Shell) runAll(ctx context.Context, line string, commands []command) (status int) {
	for _, c := range commands {
		if c.condition == "||" && status == 0 {
			continue
		}
		if err := s.interruption(); err != nil {
			return s.fail(err)
		}
		if c.condition == "&&" && status != 0 {
			continue
		}

		if s.ProbePath != nil {
			isMissing := func(words []string, word string) (bool, error) { return s.ProbePath(ctx, words, word) }
			if err := s.checkUnspaced(line, isMissing, c); err != nil {
				return s.reject(line, err)
			}
		}

		status = s.run(ctx, c)
		s.lastStatus = status
		if _, left := s.exitRequested(); left || (ctx.Err() != nil && s.interruption() == nil) {
			break
		}
	}
	return status
}

// checkSupported returns an error, before anything runs, if a command needs a function that is nil, or if Check
// rejects it.
func (s *Shell) checkSupported(commands []command) error {
	for _, c := range commands {
		needsSystem := c.systemCommand != ""
		needsRedirect := (needsSystem || c.hereDoc != nil) && len(c.words) > 0
		switch {
		case c.background && s.Start == nil:
			return &SyntaxError{Column: 1, Reason: "background commands are not supported here"}
		case needsSystem && s.System == nil, needsRedirect && s.Redirect == nil:
			return &SyntaxError{Column: 1, Reason: "redirection is not supported here"}
		case s.Check != nil:
			if err := s.Check(c.words, c.systemCommand); err != nil {
				return err
			}
		}
	}
	return nil
}

// run runs one command and returns its status.
func (s *Shell) run(ctx context.Context, c command) int {
	for _, i := range c.statusWordIndexes {
		c.words[i] = strconv.Itoa(s.lastStatus)
	}

	in := c.input
	if c.hereDoc != nil {
		in = strings.NewReader(*c.hereDoc)
	}

	if stages, rest := s.splitAtOwnCommand(c); rest != "" {
		return s.pipeIntoOwnCommand(ctx, c, in, stages, rest)
	}
	return s.runDirectly(ctx, c, in)
}

// runDirectly runs c. If c has a pipeline, the system shell runs all of its later stages.
func (s *Shell) runDirectly(ctx context.Context, c command, in io.Reader) int {
	switch {
	case c.background:
		return s.Start(ctx, c.words)
	case len(c.words) == 0:
		return s.System(ctx, withStatus(s.lastStatus, c.systemCommand), nil)
	case c.systemCommand != "":
		return s.pipe(ctx, c, in)
	case in != nil:
		return s.Redirect(ctx, c.words, in, nil)
	}
	return s.Run(ctx, c.words)
}

// exitNo is the exit code of a test whose answer is no.
const exitNo = 1

// exitBrokenPipe is the exit code for SIGPIPE, which a command returns when its reader closes the pipe.
const exitBrokenPipe = 128 + 13

// pipe runs c with its output piped into the system shell. It returns the system shell's exit code if that is
// nonzero, and c's otherwise.
func (s *Shell) pipe(ctx context.Context, c command, in io.Reader) int {
	r, w, err := os.Pipe()
	if err != nil {
		return s.fail(err)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	ended := make(chan int, 1)
	mayPrompt := s.MayPrompt != nil && s.MayPrompt(c.words)
	go func() { // exits with the system shell; awaited below
		var output io.Reader = r
		if mayPrompt {
			buffered := bufio.NewReader(r)
			_, _ = buffered.Peek(1) // EOF ends the wait too
			output = buffered
		}
		status := s.runSystemWithInput(ctx, c.systemCommand, output)
		if status > 128 {
			cancel() // killed by a signal; only the system shell gets Ctrl-C, since it owns the terminal
		}
		_ = r.Close() // makes further writes to the pipe fail
		ended <- status
	}()

	status := s.Redirect(ctx, c.words, in, w)
	_ = w.Close() // signals EOF to the system shell
	if status == exitBrokenPipe {
		status = 0
	}
	return cmp.Or(<-ended, status)
}

// Lines runs the lines of In as a script. It stops at EOF, at the first failure, when a command exits the
// shell, or when ctx is done. It returns the last exit code.
func (s *Shell) Lines(ctx context.Context) int {
	reading, stopReading := context.WithCancel(context.WithoutCancel(ctx)) // isAtEnd reads after a signal
	defer stopReading()

	in := &scriptReader{from: s.In}
	next, stop := iter.Pull2(s.statements(reading, in))
	defer stop()

	for {
		detach := context.AfterFunc(ctx, stopReading)
		current, err, more := next()
		detach()
		if err = cmp.Or(context.Cause(ctx), err); err != nil {
			return s.fail(cmp.Or(s.interruption(), err))
		}
		if !more {
			return 0
		}

		status := s.Eval(ctx, current.text)
		if left, ok := s.exitRequested(); ok {
			return left
		}

		if err := s.interruption(); err != nil {
			if isAtEnd(next, stopReading) {
				return status
			}
			return s.fail(err)
		}

		if ctx.Err() != nil && s.interruption() == nil {
			return status
		}

		if status != 0 {
			in.limitToBuffer()

			// A test such as "exists" may stop a script on purpose. Cron would mail a message at every run.
			isError := status != exitNo && status != exitBrokenPipe
			if s.OnStop != nil && isError && !isAtEnd(next, stopReading) {
				s.OnStop(current.line)
			}
			return status
		}
	}
}

// endOfScriptTimeout is how long a stopped script waits for the end of its input. A pipe that stays open
// may still deliver commands, so the script then counts as unfinished.
const endOfScriptTimeout = 500 * time.Millisecond

// isAtEnd reports whether the remaining statements are only blank lines and comments. It calls stopReading after
// endOfScriptTimeout.
func isAtEnd(next func() (scriptStatement, error, bool), stopReading func()) bool {
	timeout := time.AfterFunc(endOfScriptTimeout, stopReading)
	defer timeout.Stop()

	for st, err, more := next(); more; st, err, more = next() {
		if commands, invalid := parse(st.text); err != nil || invalid != nil || len(commands) > 0 {
			return false
		}
	}
	return timeout.Stop()
}

func (s *Shell) interruption() error {
	if s.Interrupted == nil {
		return nil
	}
	return s.Interrupted()
}

// scriptStatement is a complete statement of a script.
type scriptStatement struct {
	text string
	line int // the number of its first line
}

// statements yields the lines of in, joined where a quote, JSON or <<EOF continues. An incomplete statement at the
// end is included.
func (s *Shell) statements(ctx context.Context, in io.Reader) iter.Seq2[scriptStatement, error] {
	return func(yield func(scriptStatement, error) bool) {
		var st statement
		linesAdded, firstLine := 0, 1
		take := func() scriptStatement {
			taken := scriptStatement{st.take(), firstLine}
			firstLine = linesAdded + 1
			return taken
		}

		for line, err := range readLines(ctx, in) {
			if err != nil {
				yield(scriptStatement{}, err)
				return
			}
			if st.endsBefore(line, s.startsCommand) && !yield(take(), nil) {
				return
			}

			complete := st.add(line)
			linesAdded++
			if st.text.Len() > maxLine {
				yield(scriptStatement{}, errTooLong)
				return
			}
			if complete && !yield(take(), nil) {
				return
			}
		}

		if st.text.Len() > 0 && ctx.Err() == nil {
			yield(take(), nil)
		}
	}
}

// errTooLong is the error of a line that exceeds maxLine.
var errTooLong error = &SyntaxError{Reason: fmt.Sprintf("a line has more than %d bytes", maxLine)}

// readResult is the result of reading a line.
type readResult struct {
	line string
	err  error
}

// readLines yields the lines of in. It reads on demand, because on a terminal the running command may consume the
// following input. A read cannot be interrupted, so after ctx is done the reading goroutine stays blocked
// until the read returns or the process exits.
func readLines(ctx context.Context, in io.Reader) func(yield func(string, error) bool) {
	return func(yield func(string, error) bool) {
		wanted := make(chan struct{})
		lines := make(chan readResult, 1)
		defer close(wanted)
		go scanOnDemand(in, wanted, lines)

		for ctx.Err() == nil {
			select {
			case wanted <- struct{}{}:
			case <-ctx.Done():
				return
			}

			select {
			case r, ok := <-lines:
				if !ok || !yield(r.line, r.err) || r.err != nil {
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}
}

// scanOnDemand reads one line from in for each value received on wanted, and sends it on lines. It closes
// lines at EOF, after an error, or when wanted is closed.
func scanOnDemand(in io.Reader, wanted <-chan struct{}, lines chan<- readResult) {
	defer close(lines)
	sc := bufio.NewScanner(in)
	sc.Buffer(nil, maxLine+2) // leave room for a CRLF

	for range wanted {
		if sc.Scan() && len(sc.Bytes()) <= maxLine {
			lines <- readResult{line: sc.Text()} // does not block, because the channel is buffered
			continue
		}

		switch err := sc.Err(); {
		case errors.Is(err, bufio.ErrTooLong), len(sc.Bytes()) > maxLine:
			lines <- readResult{err: errTooLong}
		case err != nil:
			lines <- readResult{err: err}
		}
		return
	}
}

func (s *Shell) fail(err error) int {
	if s.Fail == nil {
		fmt.Fprintln(s.Err, strings.TrimSpace(err.Error()))
		return exitUsage
	}
	return s.Fail(err)
}

func (s *Shell) exitRequested() (int, bool) {
	if s.Leave == nil {
		return 0, false
	}
	return s.Leave()
}

// addToHistory adds a typed line to the history, unless it contains a secret.
func (s *Shell) addToHistory(line string) {
	if s.history != nil && strings.TrimSpace(line) != "" {
		s.history.latest = line
	}
	if s.Secret == nil || !s.Secret(line) {
		s.history.add(line)
	}
}

// KeepIn switches to another history file and loads it.
func (s *Shell) KeepIn(file string) {
	if file == s.History {
		return
	}

	next := openHistory(file, s.warnNoHistory)
	if s.history != nil {
		next.latest = s.history.latest
	}
	s.History, s.history = file, next
}

// warnNoHistory reports, once, why the history cannot be saved.
func (s *Shell) warnNoHistory(err error) {
	if s.warnedNoHistory {
		return
	}
	s.warnedNoHistory = true
	s.notice("cannot save the history: " + err.Error())
}

func (s *Shell) notice(text string) {
	if s.OnMessage == nil {
		fmt.Fprintln(s.Err, text)
		return
	}
	s.OnMessage(text)
}

// Typed returns the lines of the history, oldest first.
func (s *Shell) Typed() []string {
	if s.history == nil {
		return nil
	}
	return s.history.lines
}
