package repl

import (
	"context"
	"io"
	"path"
	"slices"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/shell"
)

// startBackgroundJob runs a command line in the background on its own sessions. Its stdout goes to out, as does its
// stderr on a terminal.
func startBackgroundJob(ctx context.Context, a *cli.App, out io.Writer, words []string) int {
	line, _ := tokenize(a, words)
	startJob(ctx, a, out, words, line, true, nil)
	return 0
}

// startJob starts a background job. It returns a channel that receives the exit code, and a function that
// cancels the job. If announce is set, it prints a message when the job starts and finishes. onWatchSet may be nil.
func startJob(ctx context.Context, a *cli.App, out io.Writer, words []string, line token.Line, announce bool, onWatchSet func()) (status <-chan int, end func()) {
	streams := cli.Streams{In: cli.NoInput, Out: out, Err: a.IO.Err, Terminal: a.IO.Terminal}
	if a.IO.Terminal {
		streams.Err = out
	}
	job := a.ForBackgroundJob(streams)
	job.Shell.OnWatchSet = onWatchSet
	shared := a.Shell

	text := shell.Quote(words)
	if spec.Has(line.Command, spec.ShellOnly) && target.HoldsSecret(text) {
		text = cli.CommandName(line.Command) + " …"
	}

	removed, end := context.WithCancel(context.Background())
	ended := func() {}
	if keys := watchesSetBy(a, line); keys != nil {
		job.IO.Out, ended = shared.Watches.UnlessMuted(out), shared.Watches.Add(keys, end)
	}

	result := make(chan int, 1)
	log := io.Discard
	if announce {
		log = job.IO.Err
	}

	shared.Jobs.Start(ctx, text, log, func(listed context.Context) int {
		// Start cancels listed once the finished job has left the job list. If the watch were reported as finished
		// any earlier, 'jobs' could still list it after 'removewatches' has returned.
		defer func() { context.AfterFunc(listed, ended) }()
		defer job.Shell.Close()

		ctx, cancel := context.WithCancelCause(listed)
		defer cancel(nil)
		defer context.AfterFunc(removed, func() { cancel(subprocess.Signalled{Signal: syscall.SIGTERM}) })()

		code := job.Run(ctx, words)
		result <- code
		return code
	})

	return result, end
}

// watchesSetBy returns the watches that a command line sets. It returns nil unless the command is a watch that
// only prints changes.
func watchesSetBy(a *cli.App, line token.Line) (keys []watches.Key) {
	if a.Shell.Watches == nil || !spec.Has(line.Command, spec.Watches) || line.HasDoubleDash() {
		return nil
	}
	kind := watches.Persistent
	if slices.ContainsFunc(line.Tokens, func(t token.Token) bool { return t.Is("recursive") && t.Value != "false" }) {
		kind = watches.Recursive
	}
	for arg := range argumentsOf(line) {
		keys = append(keys, watches.Key{Ensemble: a.Shell.Ensemble, Path: path.Clean(a.Shell.Path(arg)), Kind: kind})
	}
	return keys
}

// startIfLasting runs a zkCli.sh command that sets a persistent watch (addWatch) as a background job, and
// returns once the watch is set. For any other command, started is false.
func startIfLasting(ctx context.Context, a *cli.App, out func() io.Writer, words []string) (status int, started bool) {
	// This cheap check usually avoids building another command tree.
	if a.Shell.Watches == nil || !slices.ContainsFunc(words, zkcompat.SetsPersistentWatch) {
		return 0, false
	}

	line, rewritten := tokenize(a, words)
	if !rewritten.Lasts {
		return 0, false
	}

	ready, setReady := context.WithCancel(context.Background())
	defer setReady()

	// In a script, the implicit job is not announced.
	result, end := startJob(ctx, a, out(), words, line, a.Shell.AtPrompt(), setReady)
	await := func(ctx context.Context, until <-chan struct{}) int {
		select {
		case <-until:
			return 0
		case status := <-result:
			return status
		case <-ctx.Done():
			end()
			return a.Reporter.Report(ctx, context.Cause(ctx))
		}
	}

	status = await(ctx, ready.Done())
	if status == 0 && ready.Err() != nil {
		a.Shell.Watches.AwaitLast = func(ctx context.Context) int { return await(ctx, nil) }
	}
	return status, true
}
