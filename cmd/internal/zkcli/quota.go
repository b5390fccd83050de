package zkcli

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// quotaFieldByFlag maps each flag letter of setquota and delquota to the quota field that it changes.
var quotaFieldByFlag = map[byte]func(*ops.Quota) *int64{
	'n': func(q *ops.Quota) *int64 { return &q.SoftZnodes },
	'N': func(q *ops.Quota) *int64 { return &q.HardZnodes },
	'b': func(q *ops.Quota) *int64 { return &q.SoftBytes },
	'B': func(q *ops.Quota) *int64 { return &q.HardBytes },
}

// quota returns the quota set on path itself. If there is none, it returns a quota without limits and found
// is false.
func (c *client) quota(ctx context.Context, path string) (q ops.Quota, found bool, err error) {
	if err := checkPath(path); err != nil {
		return q, false, err
	}
	all, err := c.conn.Quotas(ctx, path)
	if i := slices.IndexFunc(all, func(q ops.Quota) bool { return q.Path == path }); i >= 0 {
		return all[i], true, err
	}
	return ops.Quota{Path: path, SoftZnodes: -1, HardZnodes: -1, SoftBytes: -1, HardBytes: -1}, false, err
}

func setQuota(ctx context.Context, c *client, line parsedArgs) error {
	if len(line.flags) != 1 {
		return commandErrorf("setquota: want one of -n, -b, -N and -B")
	}

	path := line.args[0]
	q, _, err := c.quota(ctx, path)
	if err != nil {
		return err
	}

	for flag := range line.flags {
		n, err := line.intFlag(flag, 64)
		if znodes := flag == 'n' || flag == 'N'; err != nil || n < 0 || (znodes && n == 0) {
			c.printError("a quota is a number above zero")
			return nil
		}
		*quotaFieldByFlag[flag](&q) = n
	}
	if err := c.conn.SetQuota(ctx, q); err != nil {
		return err
	}

	q, _, err = c.quota(ctx, path) // reread to get the current usage
	if err != nil {
		return err
	}

	exceeds := func(used, soft, hard int64) bool { return (soft > -1 && soft < used) || (hard > -1 && hard < used) }
	if exceeds(q.Znodes, q.SoftZnodes, q.HardZnodes) {
		c.printf("[Warning]: the count quota you create is less than the existing count:%d\n", q.Znodes)
	}
	if exceeds(q.Bytes, q.SoftBytes, q.HardBytes) {
		c.printf("[Warning]: the bytes quota you create is less than the existing bytes:%d\n", q.Bytes)
	}
	return nil
}

func listQuota(ctx context.Context, c *client, line parsedArgs) error {
	q, found, err := c.quota(ctx, line.args[0])
	if err != nil {
		return err
	}
	if !found {
		c.printError("quota for " + q.Path + " does not exist.")
		return nil
	}

	path := c.escapeForTerminal(q.Path)
	c.printf("Output quota for %s count=%d,bytes=%d=;byteHardLimit=%d;countHardLimit=%d\n", path, q.SoftZnodes, q.SoftBytes, q.HardBytes, q.HardZnodes)
	c.printf("Output stat for %s count=%d,bytes=%d\n", path, q.Znodes, q.Bytes)
	return nil
}

func removeQuota(ctx context.Context, c *client, line parsedArgs) error {
	q, found, err := c.quota(ctx, line.args[0])
	switch {
	case err != nil:
		return err
	case len(line.flags) > 1:
		return commandErrorf("delquota: want one of -n, -b, -N and -B at most")
	case !found:
		c.printf("Quota does not exist for %s\n", c.escapeForTerminal(q.Path))
		return nil
	case len(line.flags) == 0:
		return c.conn.RemoveQuota(ctx, q.Path)
	}

	for flag := range line.flags {
		*quotaFieldByFlag[flag](&q) = -1
	}
	return c.conn.SetQuota(ctx, q)
}
