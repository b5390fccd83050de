package zkcli

import (
	"cmp"
	"context"
	"errors"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// aclBatchSize is how many znodes of a subtree are collected before their ACLs are set together.
const aclBatchSize = 1024

// errReported fails a command whose errors have been printed.
const errReported = cli.Reported(1)

// setSubtreeACL implements setAcl -R. Unlike the acl commands, it does not read the ACLs first, because zkCli.sh
// also writes those that would not change.
//
// As in zkCli.sh, a write that the server refuses does not fail the command. An unconfirmed write does, but only
// at the end, because stopping would leave the remaining znodes open.
func (c *client) setSubtreeACL(ctx context.Context, root string, acl []wire.ACL, version int32) error {
	var batch []string
	allAnswered := true
	flush := func() error {
		answered, err := c.setACLs(ctx, batch, acl, version)
		allAnswered = allAnswered && answered
		batch = batch[:0]
		return err
	}

	for v, err := range c.conn.Scan(ctx, root, ops.ScanOptions{}) {
		if err != nil {
			return cmp.Or(flush(), err)
		}

		batch = append(batch, v.Path)
		if len(batch) < aclBatchSize {
			continue
		}
		if err := flush(); err != nil {
			return err
		}
	}

	if err := flush(); err != nil {
		return err
	}
	if !allAnswered {
		return errReported
	}
	return nil
}

// setACLs sets the ACLs of paths concurrently, and prints the errors in the order of paths. It reports whether
// the server has confirmed or refused every write. It fails only if ctx is done or the session has ended.
func (c *client) setACLs(ctx context.Context, paths []string, acl []wire.ACL, version int32) (answered bool, err error) {
	errs := make([]error, len(paths))
	interrupted := await.ForEach(ctx, len(paths), func(ctx context.Context, i int) error {
		_, errs[i] = c.conn.SetACL(ctx, paths[i], acl, version)
		return nil // continue with the other znodes
	})

	answered = true
	for i, err := range errs {
		if errors.Is(err, ops.ErrOutcomeUnknown) && ctx.Err() == nil {
			err = c.finishSetACL(ctx, paths[i], acl, version, err)
		}
		if err == nil {
			continue
		}

		answered = answered && isRefusal(err)
		c.printError(errorMessage(err))
	}

	if !answered {
		return false, cmp.Or(interrupted, c.conn.Err())
	}
	return true, interrupted
}

// isRefusal reports whether err is the server's verdict on a request, such as a denial.
func isRefusal(err error) bool {
	for _, m := range errorPrefixes {
		if errors.Is(err, m.err) {
			return true
		}
	}
	return false
}

// finishSetACL checks a write that got no reply, and repeats it if the znode has another ACL. One lost connection
// affects all writes in flight, and would otherwise leave much of the subtree open. If the check fails,
// finishSetACL returns unknown.
func (c *client) finishSetACL(ctx context.Context, path string, acl []wire.ACL, version int32, unknown error) error {
	if err := c.conn.Sync(ctx, path); err != nil {
		return unknown
	}
	now, _, err := c.conn.ACL(ctx, path)
	if err != nil {
		return unknown
	}
	if backup.SameACL(now, acl) {
		return nil
	}

	_, err = c.conn.SetACL(ctx, path, acl, version)
	if err != nil {
		return unknown
	}
	return nil
}
