package zkcli

import (
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// errorPrefixes maps errors to the exact message prefixes that zkCli.sh prints, because scripts search for
// them.
var errorPrefixes = []struct {
	err  error
	text string
}{
	{ops.ErrNoNode, "Node does not exist: "},
	{ops.ErrNodeExists, "Node already exists: "},
	{ops.ErrNotEmpty, "Node not empty: "},
	{ops.ErrNoChildrenForEphemerals, "Ephemerals cannot have children: "},
	{ops.ErrBadVersion, "version No is not valid : "},
	{ops.ErrNoAuth, "Insufficient permission : "},
	{ops.ErrInvalidACL, "Acl is not valid : "},
	{ops.ErrBadArguments, "Arguments are not valid : "},
}

// errorMessage returns zkCli.sh's message for err.
func errorMessage(err error) string {
	bad, ok := errors.AsType[*ops.Error](err)
	if !ok {
		return err.Error()
	}

	for _, m := range errorPrefixes {
		switch {
		case !errors.Is(err, m.err):
		case bad.Op == "connect": // include the cause, to distinguish a failed login from an ACL denial
			return m.text + bad.Path + ": " + bad.Err.Error()
		default:
			return m.text + bad.Path
		}
	}

	if errors.Is(err, ops.ErrNoServer) || ops.Transient(err) {
		return "ConnectionLoss: " + err.Error()
	}
	return err.Error()
}

// checkPath validates path on the client, for operations that would otherwise leave that to the server.
func checkPath(path string) error {
	if err := ops.CheckPath(path); err != nil {
		return commandErrorf("%s: %v", path, err)
	}
	return nil
}

// printError flushes stdout and prints a line on stderr.
func (c *client) printError(line string) {
	c.flush()
	fmt.Fprintln(c.app.IO.Err, render.Escape(line))
}
