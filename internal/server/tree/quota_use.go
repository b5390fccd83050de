package tree

import (
	"strings"

	"github.com/zooctl/zooctl/internal/zk/quotadata"
)

// QuotaUse holds the total quota limits and usage of a namespace, which is the first element of a path.
type QuotaUse struct {
	Namespace             string
	CountLimit, ByteLimit int64 // -1 for a quota without this limit
	Count, Bytes          int64
}

// QuotaUses returns the quotas by namespace, in no order.
func (t *Tree) QuotaUses() []QuotaUse {
	var all []QuotaUse
	at := make(map[string]int)
	for path := range t.quotas {
		namespace, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		limits, stats := t.Node(quotaRoot+path+"/"+limitsName), t.Node(quotaRoot+path+"/"+statsName)
		if namespace == "" || limits == nil {
			continue
		}

		i, ok := at[namespace]
		if !ok {
			i, at[namespace] = len(all), len(all)
			all = append(all, QuotaUse{Namespace: namespace})
		}

		u, most := &all[i], quotadata.Parse(limits.data)
		u.CountLimit += most.Limit("count", "countHardLimit")
		u.ByteLimit += most.Limit("bytes", "byteHardLimit")
		if stats != nil {
			now := quotadata.Parse(stats.data)
			u.Count, u.Bytes = u.Count+now.Get("count"), u.Bytes+now.Get("bytes")
		}
	}
	return all
}
