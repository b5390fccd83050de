package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

func TestReportPrintsEveryErrorCombinedByErrorsJoin(t *testing.T) {
	full := errors.New("stdout is full")
	lost := &ops.Error{Op: "queue", Path: "/q", Err: errtext.New(lease.ErrDeleted, "no claim")}
	missing := &ops.Error{Op: "get", Path: "/a", Err: ops.ErrNoNode}
	for name, c := range map[string]struct {
		err    error
		status int
		want   string
	}{
		"two":           {errors.Join(full, lost), exit.Lost, "pop: stdout is full\npop /q: no claim\n"},
		"in a Failure":  {&Failure{Op: "pop", Path: "/q", Err: TrimPath(errors.Join(lost, full), "/q")}, exit.Lost, "pop /q: no claim\npop /q: stdout is full\n"},
		"nested, twice": {errors.Join(errors.Join(lost, missing), lost), exit.NotFound, "pop /q: no claim\npop /a: no such znode\n"},
		"with Failures": {errors.Join(full, ops.Failures{missing}), exit.NotFound, "pop: stdout is full\npop /a: no such znode\n"},
		"closed pipe":   {errors.Join(syscall.EPIPE, lost), exit.Signal + int(syscall.SIGPIPE), "pop /q: no claim\n"},
		"reported":      {errors.Join(Exit(3), lost), 3, "pop /q: no claim\n"},
		"one sentence":  {fmt.Errorf("%w: %w", lease.ErrDeleted, full), exit.Lost, "pop: " + lease.ErrDeleted.Error() + ": stdout is full\n"},
	} {
		var stderr strings.Builder
		a := New(nil, nil, nil, func(string) string { return "" }, nil)
		a.IO.Err, a.Line.cmd = &stderr, &cobra.Command{Use: "pop"}
		(&cobra.Command{Use: "zooctl"}).AddCommand(a.Line.cmd)

		status := a.Reporter.Report(t.Context(), c.err)
		assert.Equal(t, c.status, status, "%s: exit code returned by Report", name)
		assert.Equal(t, c.want, strings.ReplaceAll(stderr.String(), "zooctl: ", ""), "%s: text printed by Report", name)
	}
}

// A server that closes its socket causes the same errno as a reader that closes stdout.
func TestReportIsSilentForAClosedPipeButNotForAClosedSocket(t *testing.T) {
	socket := &net.OpError{Op: "write", Net: "tcp", Err: os.NewSyscallError("write", syscall.EPIPE)}
	for name, c := range map[string]struct {
		err    error
		status int
	}{
		"stdout":     {&fs.PathError{Op: "write", Path: "/dev/stdout", Err: syscall.EPIPE}, exit.Signal + int(syscall.SIGPIPE)},
		"server":     {&ops.Error{Op: "connect", Path: "zk1", Err: fmt.Errorf("%w: %w", ops.ErrNoServer, socket)}, exit.Unavailable},
		"supervisor": {fmt.Errorf("%w: %w", localcluster.ErrNotRunning, socket), exit.Unavailable},
	} {
		var stderr strings.Builder
		a := New(nil, nil, nil, func(string) string { return "" }, nil)
		a.IO.Err, a.Line.cmd = &stderr, &cobra.Command{Use: "get"}

		assert.Equal(t, c.status, a.Reporter.Report(t.Context(), c.err), "%s: exit code returned by Report", name)
		assert.Equal(t, name == "stdout", stderr.Len() == 0, "%s: whether Report is silent (it printed %q)", name, stderr.String())
	}
}

func TestReportEscapesTheLogOfAServer(t *testing.T) {
	var stderr strings.Builder
	a := New(nil, nil, nil, func(string) string { return "" }, nil)
	a.IO.Err, a.Line.cmd = &stderr, &cobra.Command{Use: "up"}
	a.Reporter.Report(t.Context(), &localcluster.StartError{Node: 1, Log: []string{"a\x1b[2J"}})
	assert.Contains(t, stderr.String(), `  a\x1b[2J`, "text printed by Report")
}

func TestOperationOfNestedFailuresIsPrintedOnce(t *testing.T) {
	cause := errors.New("ended by signal")
	for name, c := range map[string]struct {
		inner        error
		path, reason string
	}{
		"another path":      {&Failure{Op: "queue push", Path: "/q/entries", Err: cause}, "/q/entries", "ended by signal"},
		"no path":           {&Failure{Op: "queue push", Err: cause}, "/q", "ended by signal"},
		"another operation": {&Failure{Op: "cluster", Path: "dev", Err: cause}, "/q", "cluster dev: ended by signal"},
		"with more text":    {fmt.Errorf("item 3: %w", &Failure{Op: "queue push", Err: cause}), "/q", "item 3: queue push: ended by signal"},
	} {
		path, reason := pathAndReason(&Failure{Op: "queue push", Path: "/q", Err: c.inner})
		assert.Equal(t, c.path, path, "%s: path", name)
		assert.Equal(t, c.reason, reason, "%s: reason", name)
	}
}
