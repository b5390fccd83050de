package tree

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/quotadata"
)

// A quota on the subtree /a is stored in two znodes. /zookeeper/quota/a/zookeeper_limits holds the limits,
// and /zookeeper/quota/a/zookeeper_stats holds the current usage, which the servers keep up to date.
const (
	quotaRoot  = "/zookeeper/quota"
	limitsName = "zookeeper_limits"
	statsName  = "zookeeper_stats"
)

// nearestQuotaPath returns the nearest path at or above this one that has a quota, or "".
func (t *Tree) nearestQuotaPath(path string) string {
	if len(t.quotas) == 0 {
		return ""
	}
	for ; path != "/" && path != ""; path = parent(path) {
		if _, ok := t.quotas[path]; ok {
			return path
		}
	}
	return ""
}

// quotaTarget returns the path that a quota znode applies to, or "" if path is not a quota znode with the
// given name.
func quotaTarget(path, name string) string {
	if p, ok := strings.CutPrefix(path, quotaRoot); ok && base(path) == name {
		return strings.TrimSuffix(p, "/"+name)
	}
	return ""
}

// registerQuota activates a quota if n is a new limits znode, and computes the initial usage if n is a new
// stats znode.
func (t *Tree) registerQuota(n *Node) {
	if p := quotaTarget(n.path, limitsName); p != "" {
		t.runOrDeferQuotaUpdate(func() { t.quotas[p] = struct{}{} })
	}
	if p := quotaTarget(n.path, statsName); p != "" {
		count, bytes := t.Node(p).subtreeSize()
		t.runOrDeferQuotaUpdate(func() { t.storeUsage(n, quotadata.Fields{"count": count, "bytes": bytes}) })
	}
}

// unregisterQuota deactivates a quota if n is a deleted limits znode.
func (t *Tree) unregisterQuota(n *Node) {
	if p := quotaTarget(n.path, limitsName); p != "" {
		t.runOrDeferQuotaUpdate(func() { delete(t.quotas, p) })
	}
}

// runOrDeferQuotaUpdate runs the quota update f. Within a multi, f is deferred until the multi succeeds, because
// every operation is checked against the usage from before the multi.
func (t *Tree) runOrDeferQuotaUpdate(f func()) {
	if t.inMulti {
		t.quotaUpdates = append(t.quotaUpdates, f)
		return
	}
	f()
}

// subtreeSize returns the number of znodes in a subtree and the bytes of their data.
func (n *Node) subtreeSize() (count, bytes int64) {
	if n == nil {
		return 0, 0
	}
	count, bytes = 1, int64(len(n.data))
	for _, c := range n.children {
		k, b := c.subtreeSize()
		count, bytes = count+k, bytes+b
	}
	return count, bytes
}

// addQuotaUsage adds bytes and count, which may be negative, to the usage of the quota that covers path.
func (t *Tree) addQuotaUsage(path string, bytes, count int64) {
	if len(t.quotas)+len(t.quotaUpdates) == 0 {
		return
	}
	t.runOrDeferQuotaUpdate(func() {
		p := t.nearestQuotaPath(path)
		if p == "" {
			return
		}
		if n := t.Node(quotaRoot + p + "/" + statsName); n != nil {
			now := quotadata.Parse(n.data)
			now["count"], now["bytes"] = now.Get("count")+count, now.Get("bytes")+bytes
			t.storeUsage(n, now)
		}
	})
}

// storeUsage writes the quota usage to the zookeeper_stats znode n, without changing its version or mzxid.
func (t *Tree) storeUsage(n *Node, now quotadata.Fields) {
	if t.Node(n.path) != n { // deleted by the same multi
		return
	}
	t.saveForSnapshots(n)
	old := len(n.data)
	n.data = now.Encode()
	t.dataSize += int64(len(n.data) - old)
}

// exceedsHardLimit reports whether a write that adds the given bytes and znodes at path must be rejected
// because of a hard quota. If the exceeded limit is soft, or quotas are not enforced, it only stores a
// warning in res.Over.
func (t *Tree) exceedsHardLimit(txn *Txn, path string, bytes, count int64, res *Result) bool {
	p := t.nearestQuotaPath(path)
	if p == "" {
		return false
	}
	limits, stats := t.Node(quotaRoot+p+"/"+limitsName), t.Node(quotaRoot+p+"/"+statsName)
	if limits == nil || stats == nil {
		return false
	}

	most, now := quotadata.Parse(limits.data), quotadata.Parse(stats.data)
	exceeds := func(what, hardKey string, more int64) bool {
		limit, hard := most.Get(hardKey), true
		if limit < 0 {
			limit, hard = most.Get(what), false
		}
		sum := now.Get(what) + more
		if more == 0 || limit < 0 || sum <= limit {
			return false
		}

		kind := "soft"
		if hard {
			kind = "hard"
		}
		res.Over = fmt.Sprintf("quota of %q exceeded: %s %d, %s limit %d", p, what, sum, kind, limit)
		return hard && txn.Rules&RuleHardQuota != 0
	}

	refused := exceeds("count", "countHardLimit", count) || exceeds("bytes", "byteHardLimit", bytes)
	if refused {
		res.Refuser = p
	}
	return refused
}

// rebuildQuotaTable builds the table of quotas from the tree.
func (t *Tree) rebuildQuotaTable() {
	var visit func(n *Node)
	visit = func(n *Node) {
		if p := quotaTarget(n.path, limitsName); p != "" {
			t.quotas[p] = struct{}{}
		}
		for _, c := range n.children {
			visit(c)
		}
	}
	if n := t.Node(quotaRoot); n != nil {
		visit(n)
	}
}
