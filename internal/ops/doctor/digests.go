package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// digestMismatches reports the servers whose tree digest differs from another server's at the same zxid.
//
// The advice is to discard a server's data, so the findings must not name the majority. Of two servers that
// differ, the one that disagrees with more servers is reported. In a tie, it is the later one in address order.
// Servers are compared in pairs, because each keeps only its recent digests, and none from before a restart.
func (s *Servers) digestMismatches() []evidence {
	servers := slices.Sorted(maps.Keys(s.digests))

	disagreements := make(map[string]int)
	for _, server := range servers {
		for _, other := range servers {
			if _, differ := s.firstMismatch(server, other); differ {
				disagreements[server]++
			}
		}
	}

	ranked := slices.Clone(servers)
	slices.SortStableFunc(ranked, func(a, b string) int { return cmp.Compare(disagreements[a], disagreements[b]) })

	var all []evidence
	for _, server := range servers {
		for _, reference := range ranked[:slices.Index(ranked, server)] {
			if zxid, differ := s.firstMismatch(server, reference); differ {
				all = append(all, evidence{server, fmt.Sprintf("it differs from %s since transaction 0x%x or shortly before", reference, zxid)})
				break
			}
		}
	}
	return all
}

// firstMismatch returns the lowest zxid for which the servers a and b report different digests, if there is one.
func (s *Servers) firstMismatch(a, b string) (zxid int64, found bool) {
	for _, zxid := range slices.Sorted(maps.Keys(s.digests[a])) {
		if other, both := s.digests[b][zxid]; both && other != s.digests[a][zxid] {
			return zxid, true
		}
	}
	return 0, false
}
