package cli

import (
	"errors"
	"os"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/ops"
)

// correctionFor returns a hint that corrects the command line that caused p, or "" to keep p's own hint.
func (r *Reporter) correctionFor(err error, p Problem) string {
	line := r.line.parsed
	cmd := line.Command
	if cmd == nil || cmd != r.line.cmd {
		return ""
	}

	lacksHint := p.Hint == "" || p.Hint == r.shell.adaptForShell(failure.HelpHint(CommandName(cmd)))
	if _, ok := r.line.valueReadAsFlag(cmd, "servers"); ok { // "-zebra" is valid syntax for the server "ebra"
		switch hint := r.shell.adaptForShell(dashValueHint(cmd)); {
		case p.Code == exit.Usage && lacksHint:
			return hint
		case errors.Is(err, ops.ErrNoServer):
			return strings.TrimPrefix(p.Hint+"; "+hint, "; ")
		}
		return ""
	}

	if hint := guess.IntentHint(line); hint != "" && p.Code == exit.Usage {
		return r.shell.adaptForShell(r.io.Addressed(hint))
	}

	switch {
	case line.FirstUnknownFlag() != "" && r.line.lacksZnodeValue(cmd): // the flag may be the value, which must not be echoed
		return ""
	case p.Code == exit.Usage && (lacksHint || guess.IsMalformed(line)):
	case p.Code == exit.Usage && guess.TakesFileAndPath(cmd) && cmd.Flags().NArg() == 2: // the file is taken for a relative path
	case p.Code == exit.NotFound && lacksHint && guess.TakesFileAndPath(cmd):
	default:
		return ""
	}

	opts := guess.HintOptions{HasInput: r.io.hasRedirectedInput(), Interactive: r.io.CanPrompt, SimilarFlag: similarFlag}
	return r.shell.adaptForShell(guess.CorrectionHint(r.commandTree(), line.Words, opts))
}

// hasRedirectedInput reports whether the command's stdin is a pipe or a file. It reads nothing.
func (o *IO) hasRedirectedInput() bool {
	if o.shell.InShell {
		return o.InRedirected
	}
	f, ok := o.In.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && (info.Mode()&os.ModeNamedPipe != 0 || input.IsUnreadFile(f))
}
