package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops"
)

// contextCheckResult is the result of context check.
type contextCheckResult struct {
	Context string `json:"context"`
	Server  string `json:"server"`
	Took    string `json:"took"`

	// Only a terminal shows these fields.
	requested, granted time.Duration // session timeouts
	closedRoot         bool
}

func newContextCheck(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "check [NAME…]",
		Aliases: []string{"test"},
		Short:   "Test the connection settings of contexts",
		Long: `Test the connection settings of the given contexts, or of the current context.

zooctl connects with each context's TLS settings and credentials, reads the root znode of the
chroot, and prints which server responded. A context without a chroot passes even if an ACL protects
the root znode. If several contexts fail, the most serious failure determines the exit code.

On a terminal, zooctl also shows the session timeout that the server granted. Servers limit it to
their maxSessionTimeout, and a shorter timeout shortens the outage that a job survives.`,
		Example: `  zooctl context check
  zooctl context check dev prod`,
		Annotations:       spec.Reads(spec.Word.ZeroOrMore(), spec.ExitCodes(exit.BadData)),
		ValidArgsFunction: cli.NewCompleter(a).Contexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runContextCheck(a, cmd, args)
		},
	}
}

// runContextCheck checks the contexts that args name, or else the current context.
func runContextCheck(a *cli.App, cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		name, err := currentContextName(a)
		if err != nil {
			return err
		}
		if name == "" {
			return cli.UsageErrorf(cmd, "no context (saved connection) is selected: specify a context name as the argument")
		}
		args = []string{name}
	}

	var rows []contextCheckResult
	var codes []int
	for _, name := range args {
		row, err := checkContext(a, cmd, name)
		if err != nil {
			if len(args) > 1 && cmd.Context().Err() == nil { // the error names the servers, but not the context
				a.IO.Notice("context " + name + " failed the check")
			}
			codes = append(codes, a.Reporter.Report(cmd.Context(), err))
			continue
		}

		if row.closedRoot && isTerminalText(a) {
			a.IO.Notice("context " + name + " connects, but may not read the root znode, so its permissions were not checked")
		}
		rows = append(rows, row)
	}

	if err := a.IO.Print(contextCheckTable(rows, isTerminalText(a))); err != nil {
		return err
	}
	return cli.Exit(cli.Worst(codes))
}

// checkContext opens a session with the named context and lists its root znode.
func checkContext(a *cli.App, cmd *cobra.Command, name string) (contextCheckResult, error) {
	result := contextCheckResult{Context: name}
	began := time.Now()

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	inContext := a.InContext(name)
	err := inContext.Sessions.DoApart(ctx, nil, func(ctx context.Context, conn *ops.Conn) error {
		_, _, err := conn.Children(ctx, "/")

		// The tenants of a shared ensemble often may not read its root. Servers that reject the session itself
		// return the same error, but they also reject a sync, which no ACL restricts.
		rootDenied := errors.Is(err, ops.ErrNoAuth) && conn.Absolute("/") == "/"
		result.closedRoot = rootDenied && conn.Sync(ctx, "/") == nil
		if err != nil && !result.closedRoot {
			return err
		}

		result.Server = conn.Server()
		result.requested = conn.RequestedTimeout()
		result.granted = conn.SessionTimeout()
		return nil
	})

	result.Took = time.Since(began).Round(time.Millisecond).String()
	if err == nil {
		return result, nil
	}

	// The error's hint must describe the tested context.
	a.Sessions.Resolved = inContext.Sessions.Resolved

	// After --timeout, the error says only that a request was canceled.
	cause := context.Cause(ctx)
	if bad, ok := errors.AsType[*ops.Error](err); ok && errors.Is(cause, failure.ErrTimedOut) {
		err = &ops.Error{Op: bad.Op, Path: bad.Path, Err: cause}
	}
	return result, err
}

func contextCheckTable(rows []contextCheckResult, terminal bool) render.View {
	columns := []render.Column[contextCheckResult]{
		{Name: "context", Cell: func(c contextCheckResult) any { return c.Context }},
		{Name: "server", Cell: func(c contextCheckResult) any { return c.Server }},
		{Name: "took", Cell: func(c contextCheckResult) any { return c.Took }},
	}
	if terminal {
		columns = append(columns, render.Column[contextCheckResult]{Name: "session timeout", Cell: sessionTimeoutCell})
	}
	return render.Table[contextCheckResult]{Rows: render.Rows(rows), Columns: columns}
}

// sessionTimeoutCell shows the granted session timeout, and also the requested one if they differ.
func sessionTimeoutCell(c contextCheckResult) any {
	if c.granted == c.requested.Truncate(time.Millisecond) {
		return c.granted.String()
	}
	return fmt.Sprintf("%v (requested %v)", c.granted, c.requested)
}
