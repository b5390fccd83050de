package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/quotadata"
)

// ErrNested means that there is another quota above or below the znode.
var ErrNested = errors.New("quotas cannot be nested")

// Quota holds the limits and usage of a subtree; -1 means no limit. Servers log a warning when a soft limit
// is exceeded. If enforceQuota is set, they reject writes that exceed a hard limit.
type Quota struct {
	Path       string `json:"path"`
	Znodes     int64  `json:"znodes"` // current count, including the znode at Path
	Bytes      int64  `json:"bytes"`
	SoftZnodes int64  `json:"softZnodes"`
	HardZnodes int64  `json:"hardZnodes"`
	SoftBytes  int64  `json:"softBytes"`
	HardBytes  int64  `json:"hardBytes"`
}

// Servers store the quota of /a in two znodes below /zookeeper/quota/a. Those znodes lie outside any chroot,
// so this file builds its requests directly instead of calling methods that add the chroot.
const (
	quotaRoot  = "/zookeeper/quota"
	limitsName = "/zookeeper_limits"
	statsName  = "/zookeeper_stats"
)

// Quotas returns the quotas of znodes at and below path.
func (c *Conn) Quotas(ctx context.Context, path string) ([]Quota, error) {
	if err := CheckPath(path); err != nil {
		return nil, wrapError("quota get", path, err)
	}
	return c.quotas(ctx, strings.TrimSuffix(addChroot(c.cfg.Chroot, path), "/"))
}

// quotas is like [Conn.Quotas] for a path that includes the chroot. The root is "".
func (c *Conn) quotas(ctx context.Context, fullPath string) ([]Quota, error) {
	reader := bulkReader{c: c, ignoreChroot: true}
	owners, err := findQuotas(ctx, reader, fullPath)
	if err != nil || len(owners) == 0 {
		return nil, err
	}

	var records []*Visit
	for _, owner := range owners {
		records = append(records, &Visit{Path: quotaRoot + owner + limitsName}, &Visit{Path: quotaRoot + owner + statsName})
	}
	if err := reader.read(ctx, records, Want{Data: true}); err != nil {
		return nil, quotaReadError(fullPath, err)
	}

	var all []Quota
	for i, owner := range owners {
		path := stripChroot(c.cfg.Chroot, owner)
		limits, stats := records[2*i], records[2*i+1]
		switch err := cmp.Or(limits.Err, stats.Err); {
		case errors.Is(err, ErrNoNode): // another client is setting or removing the quota
		case err != nil:
			return nil, wrapError("quota get", path, err)
		default:
			all = append(all, parseQuota(path, limits.Data, stats.Data))
		}
	}
	return all, nil
}

// findQuotas returns the full paths of the znodes at and below fullPath that have a quota, in the order in which
// the server lists them.
func findQuotas(ctx context.Context, reader bulkReader, fullPath string) ([]string, error) {
	withoutRecords := func(_ string, names []string) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return "/"+name == limitsName || "/"+name == statsName })
	}

	children := make(map[string][]string) // by the full path of the znode that a directory stands for
	unpaced := WithPace(ctx, Pace{})      // a rate limit is meant for the user's znodes
	for v, err := range reader.scan(unpaced, []string{quotaRoot + fullPath}, ScanOptions{}, withoutRecords) {
		if errors.Is(err, ErrNoNode) {
			return nil, nil
		}
		if err != nil {
			return nil, quotaReadError(fullPath, err)
		}

		path := strings.TrimPrefix(v.Path, quotaRoot)
		if v.Err != nil {
			return nil, wrapError("quota get", path, v.Err)
		}
		children[path] = v.Children
	}

	var owners []string
	var collect func(path string)
	collect = func(path string) {
		for _, name := range children[path] {
			if "/"+name == limitsName {
				owners = append(owners, path)
			} else {
				collect(path + "/" + name)
			}
		}
	}
	collect(fullPath)
	return owners, nil
}

// quotaReadError makes the error of a bulk read name the user's path instead of a znode below quotaRoot.
func quotaReadError(fullPath string, err error) error {
	if failed, ok := errors.AsType[*Error](err); ok {
		return &Error{"quota get", fullPath, failed.Err}
	}
	return wrapError("quota get", fullPath, err)
}

// parseQuota returns the quota of path, given the values of its two znodes.
func parseQuota(path string, limits, stats []byte) Quota {
	l, s := quotadata.Parse(limits), quotadata.Parse(stats)
	return Quota{
		Path:       path,
		Znodes:     s.Get("count"),
		Bytes:      s.Get("bytes"),
		SoftZnodes: l.Get("count"),
		HardZnodes: l.Get("countHardLimit"),
		SoftBytes:  l.Get("bytes"),
		HardBytes:  l.Get("byteHardLimit"),
	}
}

// SetQuota sets the limits of the subtree at q.Path. It fails with [ErrNested] if there is a quota above or
// below it, and with [ErrUnsupported] on ClickHouse Keeper.
func (c *Conn) SetQuota(ctx context.Context, q Quota) error {
	if _, err := c.Stat(ctx, q.Path); err != nil {
		return err
	}

	// Keeper would store the limits as ordinary znodes, and ignore them.
	kind, err := c.serverKind(ctx)
	if err != nil {
		return wrapError("quota set", q.Path, err)
	}
	if kind == kindClickHouseKeeper {
		return wrapError("quota set", q.Path, errtext.New(ErrUnsupported, "ClickHouse Keeper has no quotas"))
	}

	fullPath := strings.TrimSuffix(addChroot(c.cfg.Chroot, q.Path), "/")
	if fullPath == "" {
		return wrapError("quota set", q.Path, fmt.Errorf("%w: ZooKeeper does not support a quota on the root", ErrBadArguments))
	}
	if pathCovers(quotaRoot, fullPath, true) {
		return wrapError("quota set", q.Path, errtext.New(ErrBadArguments, "ZooKeeper stores its quotas under this path, so the path cannot have a quota"))
	}

	others, err := c.quotas(ctx, fullPath)
	if err != nil {
		return err
	}
	exists := false
	for _, o := range others {
		if o.Path != q.Path {
			return wrapError("quota set", q.Path, fmt.Errorf("%w: %s already has a quota", ErrNested, o.Path))
		}
		exists = true
	}

	// An ancestor must not have a quota either.
	for up := fullPath; up != ""; {
		up = up[:strings.LastIndexByte(up, '/')]
		err := c.doAndDecode(ctx, "quota set", wire.OpExists, q.Path, &wire.PathWatchRequest{Path: quotaRoot + up + limitsName}, nil)
		if err == nil {
			return wrapError("quota set", q.Path, fmt.Errorf("%w: %s already has a quota", ErrNested, max(up, "/")))
		}
		if !errors.Is(err, ErrNoNode) {
			return err
		}
	}

	limits := fmt.Appendf(nil, "count=%d,bytes=%d=;byteHardLimit=%d;countHardLimit=%d", q.SoftZnodes, q.SoftBytes, q.HardBytes, q.HardZnodes)
	replaceLimits := func() error {
		return c.doAndDecode(ctx, "quota set", wire.OpSetData, q.Path, &wire.SetDataRequest{Path: quotaRoot + fullPath + limitsName, Data: limits, Version: Any}, nil)
	}
	if exists {
		return replaceLimits()
	}

	if err := c.ensureQuotaPath(ctx, quotaRoot+fullPath); err != nil {
		return wrapError("quota set", q.Path, err)
	}

	// The servers start to count when the second of these znodes is created.
	for _, part := range []struct {
		name string
		data []byte
	}{{limitsName, limits}, {statsName, []byte("count=0,bytes=0")}} {
		op := CreateOp(quotaRoot+fullPath+part.name, part.data, CreateOptions{ACL: c.quotaACL()})
		err := c.submit(ctx, &txnWithReads{txn: []wire.MultiOp{op}, plainCreatePath: q.Path})
		if part.name == limitsName && errors.Is(err, ErrNodeExists) { // an interrupted call has left its own limits
			err = replaceLimits()
		}
		if err != nil && !errors.Is(err, ErrNodeExists) {
			return wrapError("quota set", q.Path, err)
		}
	}
	return nil
}

// ensureQuotaPath creates the znode that holds a quota's limits. Other users' quotas share its parents, so missing
// parents copy the ACL of their nearest existing ancestor, unless the servers hide that ACL. The znode itself gets
// the default ACL if there is one, because its ACL decides who may remove the quota.
func (c *Conn) ensureQuotaPath(ctx context.Context, path string) (err error) {
	ancestor, found := path, pathACL{missing: true}
	for found.missing && ancestor != "/" {
		ancestor = Parent(ancestor)
		if found, err = c.readPathACL(ctx, ancestor); err != nil {
			return err
		}
	}

	inherited, err := c.copyACL(ctx, found)
	if err != nil {
		return err
	}

	const manage = wire.PermRead | wire.PermDelete
	mayLockOutCreator := slices.ContainsFunc(found.entries, func(e ACL) bool { return e.Perms&wire.PermCreate != 0 && e.Perms&manage != manage })
	switch {
	case found.redacted:
	case !c.hasACLSetting() && !mayLockOutCreator:
		return c.ensurePath(ctx, nil, path, inherited)
	case ancestor != Parent(path):
		if err := c.ensurePath(ctx, nil, Parent(path), inherited); err != nil {
			return err
		}
	}
	return c.ensurePath(ctx, nil, path, c.quotaACL())
}

// quotaACL returns the ACL for a znode of a quota, or nil for the configured ACL. Such a znode inherits no ACL,
// because a user who may only add quotas must be able to change them.
func (c *Conn) quotaACL() []wire.ACL {
	if c.InheritsACL() {
		return wire.WorldACL()
	}
	return nil
}

// RemoveQuota removes the quota of the subtree at path.
func (c *Conn) RemoveQuota(ctx context.Context, path string) error {
	if err := CheckPath(path); err != nil {
		return wrapError("quota rm", path, err)
	}

	fullPath := strings.TrimSuffix(addChroot(c.cfg.Chroot, path), "/")
	if err := c.deleteQuotaZnode(ctx, path, fullPath+limitsName); err != nil {
		return err
	}

	// Without its limits the quota is gone, so a second call would fail instead of deleting the remaining znodes.
	finishing, cancel := withGracePeriod(ctx, deleteGracePeriod)
	defer cancel()
	err := c.deleteQuotaRemains(finishing, path, fullPath)
	if errors.Is(err, context.Canceled) {
		return wrapError("quota rm", path, ctx.Err()) // the caller's context may have a deadline
	}
	return err
}

// deleteQuotaRemains deletes the statistics of a quota, and the directories that become empty.
func (c *Conn) deleteQuotaRemains(ctx context.Context, path, fullPath string) error {
	if err := c.deleteQuotaZnode(ctx, path, fullPath+statsName); err != nil && !errors.Is(err, ErrNoNode) {
		return err
	}

	for ; fullPath != ""; fullPath = fullPath[:strings.LastIndexByte(fullPath, '/')] {
		err := c.deleteQuotaZnode(ctx, path, fullPath)
		if errors.Is(err, ErrNotEmpty) {
			break
		}
		if err != nil && !errors.Is(err, ErrNoNode) {
			return err
		}
	}
	return nil
}

// deleteQuotaZnode deletes one of the znodes below /zookeeper/quota in which the servers store a quota. Errors
// mention the path that the user gave, not that internal znode.
func (c *Conn) deleteQuotaZnode(ctx context.Context, path, name string) error {
	return c.doAndDecode(ctx, "quota rm", wire.OpDelete, path, &wire.DeleteRequest{Path: quotaRoot + name, Version: Any}, nil)
}
