package server

import (
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/server/metrics"
)

// countQuotaRejection counts a write rejected by the hard quota on path. Only the leader counts, as in Apache
// ZooKeeper, so that the sum over all servers is correct. The caller holds the tree lock.
func (s *Server) countQuotaRejection(path string) {
	namespace, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if namespace == "" {
		return
	}
	if s.quotaRejections == nil {
		s.quotaRejections = make(map[string]int64)
	}
	s.quotaRejections[strings.Clone(namespace)]++ // clone the key to avoid retaining a large request
}

// quotaCounters returns a counter for each namespace (top-level znode) in which a quota has rejected a write.
func (s *Server) quotaCounters() []metrics.Sample {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var all []metrics.Sample
	for _, namespace := range slices.Sorted(maps.Keys(s.quotaRejections)) {
		sample := integerSample("quota_exceeded_error_per_namespace", metrics.Counter, s.quotaRejections[namespace])
		sample.Key = namespace
		all = append(all, sample)
	}
	return all
}
