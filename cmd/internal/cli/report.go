package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Reporter turns the error of an invocation into a message, a hint and an exit code.
type Reporter struct {
	shell    *ShellState
	settings *Settings
	line     *Invocation
	io       *IO
	sessions *Sessions

	commandTree func() *cobra.Command // builds the complete tree, in which hints look for similar commands

	missingPath, suggestedPath string // a path that does not exist, and a similar existing path to suggest
}

// panicError is a recovered panic, which indicates a bug in zooctl.
type panicError struct {
	value any
	stack []byte
}

func (p *panicError) Error() string { return fmt.Sprint(p.value) }

// Problem is an error prepared for display as text or JSON.
type Problem struct {
	Reason string `json:"error"`
	Op     string `json:"op,omitempty"`
	Path   string `json:"path,omitempty"`
	Code   int    `json:"code"`
	Hint   string `json:"hint,omitempty"`

	Log     []string `json:"log,omitempty"`     // the log tail of a server that failed to start
	Notices []string `json:"notices,omitempty"` // see [IO.ErrorWarning]

	example        string // a valid command line, shown after a usage error
	busyOrTimedOut bool   // a lock was busy or a wait timed out; --quiet hides such problems
}

// Report shows err, if any, to the user and returns the exit status.
func (r *Reporter) Report(ctx context.Context, err error) int {
	if err == nil {
		return 0
	}

	problems, status, interruptSignal := r.classify(ctx, err)
	if parts := failure.Split(err); len(parts) > 1 {
		problems = nil
		for _, part := range parts {
			more, _, _ := r.classify(ctx, part)
			problems = append(problems, more...)
		}
	}

	if unfinished, ok := errors.AsType[subprocess.UnfinishedError](err); ok && unfinished.Postponed {
		r.shell.setExitSignal(unfinished.SignalExit)
	} else if interruptSignal != 0 {
		r.shell.setExitSignal(subprocess.ExitForSignal(interruptSignal))
	}

	r.showProblems(problems)
	if bad, ok := errors.AsType[*panicError](err); ok && r.settings.trace {
		_, _ = r.io.Err.Write(bad.stack) // stderr may be closed
	}
	return status
}

// classify returns the problems to show for err, the exit code, and the signal that interrupted the command
// (0 if none).
func (r *Reporter) classify(ctx context.Context, err error) (problems []Problem, status int, interruptSignal syscall.Signal) {
	if status, ok := errors.AsType[Reported](err); ok {
		return nil, int(status), 0
	}
	if pipe.IsBroken(err) || errors.Is(err, io.ErrClosedPipe) {
		return nil, exit.Signal + int(syscall.SIGPIPE), 0 // the reader closed the pipe, as 'head' does
	}

	if failures, ok := errors.AsType[ops.Failures](err); ok && len(failures) > 0 {
		var codes []int
		for _, f := range failures {
			p := r.Explain(f)
			problems = append(problems, p)
			codes = append(codes, p.Code)
		}
		return problems, Worst(codes), 0
	}

	p := r.Explain(err)
	sig, ok := subprocess.SignalOf(ctx, err)
	switch {
	case !ok:
		return []Problem{p}, p.Code, 0
	case p.Code != exit.OutcomeUnknown:
		return nil, SignalBase + int(sig), sig
	}

	p.Code = SignalBase + int(sig)
	return []Problem{p}, p.Code, sig
}

// Explain returns the message, exit code and hint for err.
func (r *Reporter) Explain(err error) Problem {
	code, hint := outcome.Of(err)
	if hint.InShell != "" && r.shell.InShell && r.line.Ensemble.Count() == 0 {
		hint.Text = hint.InShell.With()
	}

	p := Problem{Code: code, Reason: err.Error(), Op: CommandName(r.line.cmd)}
	if bad, ok := errors.AsType[*Failure](err); ok {
		p.Op = bad.Op
		p.Path, p.Reason = pathAndReason(bad)
	}
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		p.Op = displayOp(r.line.cmd, bad)
		p.Path = cmp.Or(bad.Path, p.Path)
		p.Reason = bad.Err.Error()
	}

	if p.Path == "" && (errors.Is(err, mutation.ErrReadOnly) || errors.Is(err, mutation.ErrProtected)) {
		p.Path = r.firstZnode()
	}
	p.busyOrTimedOut = errors.Is(err, recipes.ErrBusy) || (errors.Is(err, recipes.ErrWaitTimeout) && !errors.Is(err, recipes.ErrHeldLong))
	if bad, ok := errors.AsType[*localcluster.StartError](err); ok {
		p.Reason = bad.Summary()
		p.Log = bad.Log
	}

	p.Hint = r.chooseHint(err, p, hint)
	if r.suggestedPath != "" && p.Path == r.missingPath {
		p.Hint = strings.TrimSpace("did you mean '" + r.suggestedPath + "'? " + p.Hint)
	}

	if _, ok := errors.AsType[*panicError](err); ok {
		p.Reason = "internal error: " + p.Reason
		p.Hint = "this is a bug in zooctl: add --trace to print a stack trace for a bug report"
	}

	if p.Code == exit.Usage && !errors.Is(err, failure.ErrNotConfirmed) { // declining is not a mistake
		p.example = r.shell.adaptForShell(r.exampleFor(err, p))
		if p.Hint == "" && r.line.cmd != nil {
			p.Hint = guess.SuggestSibling(r.line.cmd).Hint
		}
	}

	p.Hint = r.shell.adaptForShell(r.io.Addressed(p.Hint))
	if correction := r.correctionFor(err, p); correction != "" { // it already has the user's connection flags
		p.Hint = correction
		p.example = ""
	}
	if p.Code == exit.Usage { // only usage errors: other messages may quote the user's own commands
		p.Reason = r.shell.adaptForShell(r.io.Addressed(p.Reason))
	}

	return p
}

// pathAndReason returns the path and the message of f. If f only wraps another Failure of the same operation, the
// inner one supplies them, so that the operation is not printed twice.
func pathAndReason(f *Failure) (path, reason string) {
	inner, ok := errors.AsType[*Failure](f.Err)
	if !ok || inner.Op != f.Op || inner.Error() != f.Err.Error() {
		return f.Path, f.Err.Error()
	}

	path, reason = pathAndReason(inner)
	return cmp.Or(path, f.Path), reason
}

// hintOfFailures returns the outermost hint among the Failures in err, or else standard. It also returns the
// innermost path, which is what the hint is about. For example, "barrier wait /b" may fail because of a cluster.
func hintOfFailures(err error, standard outcome.Hint) (hint outcome.Hint, subject string) {
	for bad, ok := errors.AsType[*Failure](err); ok; bad, ok = errors.AsType[*Failure](bad.Err) {
		if hint.Text == "" && bad.Hint != "" {
			hint = outcome.Hint{Text: bad.Hint, Flag: bad.HintFlag}
		}
		subject = cmp.Or(bad.Path, subject)
	}

	if bad, ok := errors.AsType[*ops.Error](err); ok {
		subject = cmp.Or(bad.Path, subject)
	}
	return cmp.Or(hint, standard), subject
}

// chooseHint returns the most specific hint for err. standard is the hint for this kind of error.
func (r *Reporter) chooseHint(err error, p Problem, standard outcome.Hint) string {
	own, subject := hintOfFailures(err, standard)
	t := r.sessions.Resolved
	missing := errors.Is(err, ops.ErrNoNode)

	var ranked []string // the first hint that is not empty wins
	if t != nil {
		ranked = append(ranked, t.Hint(err, p.Path))
	}
	if own.Flag == "auth" && p.Op != "connect" && namesEnsemble(r.line.cmd) {
		ranked = append(ranked, locationDeniedHint)
	}
	if t != nil && own.Flag == "auth" && p.Op != "connect" {
		ranked = append(ranked, target.DeniedHint(t))
	}
	ranked = append(ranked, hintForCommand(r.line.cmd, own, cmp.Or(subject, p.Path)))
	if missing {
		ranked = append(ranked, argument.DiskHint(p.Path))
	}
	if missing && r.shell.InShell && strings.ContainsAny(p.Path, "|>") {
		ranked = append(ranked, guess.OperatorSpacingHint)
	}

	return cmp.Or(ranked...)
}

// hintForCommand returns the text of hint, or "" if the hint does not apply to cmd.
func hintForCommand(cmd *cobra.Command, hint outcome.Hint, path string) string {
	var traits spec.Trait
	if cmd != nil {
		traits = spec.Of(cmd).Traits
	}

	text := hint.TextFor(traits, path)
	if !hintApplies(cmd, text, hint.Flag) {
		return ""
	}
	if hint.Advice != "" {
		return hints.WithTargetFlags(text, destinationFlags(cmd))
	}
	return text
}

// exampleFor returns the example to show for a usage error, or "" if its hint is more specific. An example has
// made-up paths, so unlike a hint it does not get the flags that select the user's ensemble.
func (r *Reporter) exampleFor(err error, p Problem) string {
	cmd := r.line.cmd
	if example := guess.ExampleOf(err); example != "" || cmd == nil || !cmd.HasParent() {
		return example
	}
	// In a shell, an error without a hint may be a syntax error, which is not about cmd.
	if p.Hint == failure.HelpHint(CommandName(cmd)) || (p.Hint == "" && !r.shell.InShell) {
		return guess.Example(cmd, p.Reason)
	}
	return ""
}

// firstZnode returns the running command's first argument if that is a znode, and "" otherwise.
func (r *Reporter) firstZnode() string {
	cmd := r.line.cmd
	if cmd == nil || len(ownArguments(cmd)) == 0 || !spec.Of(cmd).KindAt(0).IsZnode() {
		return ""
	}
	return r.shell.Path(cmd.Flags().Arg(0))
}

// displayOp returns the operation name for an error message: the command that the user typed rather than the
// internal step that failed. "connect" is kept, because its path is a server address.
func displayOp(cmd *cobra.Command, bad *ops.Error) string {
	if op := CommandName(cmd); op != "" && bad.Op != "connect" {
		return op
	}
	return bad.Op
}

// ShowProblem prints a problem in the requested format. It escapes control characters in paths and messages.
func (r *Reporter) ShowProblem(p Problem) {
	if r.io.Quiet && p.busyOrTimedOut {
		return
	}

	stderr := r.io.Messages()
	defer func() { errorBacklog.Store(stderrQueue.Backlog()) }()

	// These errors quote the input. Other long errors list names that the user needs, such as uncancelled tasks.
	quotesInput := p.Code == exit.Usage || p.Code == exit.BadData || p.Code == exit.NotFound || p.Code == exit.NoProgram
	if quotesInput {
		p.Reason = shortenMessage(p.Reason)
	}

	asJSON := r.wantsFormat("json")
	r.shell.LastErrorIsJSON.Store(asJSON)
	if asJSON {
		p.Notices = append(p.Notices, r.io.errorNotices.close()...)
		enc := json.NewEncoder(render.JSONWriter(stderr))
		enc.SetEscapeHTML(false)
		_ = enc.Encode(p) // stderr may be closed
		return
	}

	fmt.Fprintln(stderr, r.io.paintMessage(palette.Bad, r.io.wrapMessage("zooctl: "+render.Escape(Label(p.Op, shortenMessage(p.Path))+p.Reason))))
	if len(p.Log) > 0 {
		fmt.Fprintln(stderr, "its log ends with:")
	}
	for _, line := range p.Log {
		fmt.Fprintf(stderr, "  %s\n", render.Escape(line))
	}

	if p.Hint != "" {
		r.io.printMessage(palette.Hint, "hint:", p.Hint)
	}
	if p.example != "" {
		fmt.Fprintln(stderr, r.io.paintMessage(palette.Hint, "hint:"), "example:", p.example)
	}
}

// shortenMessage omits the middle of a text that is so long that it must be quoting oversized input. The ends
// usually name the input and the cause.
func shortenMessage(text string) string {
	const limit, kept = 8 << 10, 200
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:kept]+"…"+text[len(text)-kept:], "")
}

// showProblems prints problems, omitting repeated hints.
func (r *Reporter) showProblems(problems []Problem) {
	shown := make(map[string]bool)
	for _, p := range problems {
		if shown[p.Hint] {
			p.Hint, p.example = "", ""
		}
		shown[p.Hint] = true
		r.ShowProblem(p)
	}
}

// wantsFormat reports whether the command line requests an output format, even if flag parsing failed.
func (r *Reporter) wantsFormat(format string) bool {
	if r.settings.IsSet["output"] {
		return r.io.Output == format
	}
	return cmp.Or(r.line.parsed.Value("output"), r.io.Output) == format
}
