package cli

import (
	"context"
	"io"

	"github.com/zooctl/zooctl/cmd/internal/child"
	"github.com/zooctl/zooctl/shell"
)

// Job is a line that runs in the background of a shell.
type Job = child.Line

// StartJob runs the words of a line in the background, with sessions of its own. Its
// output goes to out; on a terminal its messages do, too.
func (a App) StartJob(ctx context.Context, out io.Writer, words []string) int {
	streams := Streams{In: NoInput, Out: out, Err: a.Err, Terminal: a.Terminal}
	if a.Terminal {
		streams.Err = out
	}
	job, shared := a.Nested(streams), a.Shell
	job.Shell = &ShellState{
		inJob: true, InShell: true, Script: true, Interactive: a.atPrompt(), Getenv: shared.Getenv, newRoot: shared.newRoot,
		Dir: shared.Dir, Ensemble: shared.Ensemble, kept: shared.kept, Demo: shared.Demo, Secrets: shared.TypedSecrets(),
	}
	shared.Jobs.Start(ctx, shell.Quote(words), job.Err, func(ctx context.Context) int {
		defer job.Shell.Close()
		return job.Run(ctx, words)
	})
	return 0
}
