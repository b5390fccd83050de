package doctor

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

const forgetResults hints.Hint = "the servers keep every result in memory; `zooctl pool wait {path} --forget` prints the results and deletes them"

var capacityRules = []Rule{
	{
		ID:            "quota-nearly-full",
		Severity:      Warning,
		Looks:         "the usage of each hard quota",
		condition:     "%s of a hard limit",
		limit:         90,
		formatLimit:   formatPercent,
		Source:        adminGuide + ", enforceQuota: servers reject writes that exceed a hard limit",
		Advice:        "raise the quota, or delete znodes that are no longer needed; locks, queues and pools need spare room, even to finish their work",
		checkEnsemble: nearlyFullQuotas,
	},
	{
		ID:          "pool-results",
		Severity:    Warning,
		Looks:       "the number of results that each pool has stored",
		condition:   "more than %s",
		limit:       10_000,
		formatLimit: formatNumber,
		Source:      programmersGuide + ", Data Access: ZooKeeper is not designed to be a large object store",
		hint:        forgetResults,
		checkParent: func(_ *examination, f *parentZnode, limit int64) string {
			if f.results <= limit || !slices.Contains(recipelayout.Recognize(f.children), recipelayout.Pool) {
				return ""
			}
			return formatNumber(f.results) + " stored results"
		},
	},
}

// readQuotas reads the quotas that apply to the examined subtree, including a quota on one of its ancestors.
func (exam *examination) readQuotas(ctx context.Context, conn *ops.Conn) error {
	root := cmp.Or(exam.Root, "/")
	top := root
	for top != "/" && ops.Parent(top) != "/" {
		top = ops.Parent(top)
	}

	all, err := conn.Quotas(ctx, top)
	if errors.Is(err, ops.ErrNoAuth) {
		exam.unreadQuotas = []Unchecked{{Rules: []string{"quota-nearly-full"}, Servers: []string{conn.Server()}, Words: []string{}, Why: "this session may not read the quotas"}}
		return nil
	}

	exam.quotas = slices.DeleteFunc(all, func(q ops.Quota) bool { return !zpath.Within(q.Path, root) && !zpath.Within(root, q.Path) })
	slices.SortFunc(exam.quotas, func(a, b ops.Quota) int { return cmp.Compare(a.Path, b.Path) })
	return err
}

func nearlyFullQuotas(s *examination, percent int64) (all []evidence) {
	isNear := func(used, limit int64) bool { return limit >= 0 && used*100/percent >= limit }
	for _, q := range s.quotas {
		switch {
		case isNear(q.Znodes, q.HardZnodes):
			all = append(all, evidence{q.Path, formatNumber(q.Znodes) + " znodes, with a hard quota of " + formatNumber(q.HardZnodes)})
		case isNear(q.Bytes, q.HardBytes):
			all = append(all, evidence{q.Path, formatBytes(q.Bytes) + " of data, with a hard quota of " + formatBytes(q.HardBytes)})
		}
	}
	return all
}
