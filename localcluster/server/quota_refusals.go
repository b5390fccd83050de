package server

import (
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/localcluster/server/metrics"
)

// countRefusal counts a write that the hard quota of a path has refused. Only the leader counts, as in Apache
// ZooKeeper, so the sum over all servers is right. The caller holds the lock of the tree.
func (s *Server) countRefusal(path string) {
	namespace, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if namespace == "" {
		return
	}
	if s.quotaRefusals == nil {
		s.quotaRefusals = make(map[string]int64)
	}
	s.quotaRefusals[strings.Clone(namespace)]++ // the path may be part of a large request
}

// quotaCounters returns a counter for each namespace in which a quota has refused a write.
func (s *Server) quotaCounters() []metrics.Sample {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var all []metrics.Sample
	for _, namespace := range slices.Sorted(maps.Keys(s.quotaRefusals)) {
		sample := integerSample("quota_exceeded_error_per_namespace", metrics.Counter, s.quotaRefusals[namespace])
		sample.Key = namespace
		all = append(all, sample)
	}
	return all
}
