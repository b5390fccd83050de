package doctor

import (
	"slices"
	"strings"
)

// appManagedSuffixes lists path suffixes under which well-known applications deliberately retain sequential
// znodes and clean them up themselves.
var appManagedSuffixes = []string{
	"/task_queue/ddl", // ClickHouse keeps its last 1000 ON CLUSTER statements
	// Kafka deletes old notifications only when a new one comes.
	"/config/changes", "/kafka-acl-changes", "/kafka-acl-extended-changes", "/delegation_token/token_changes",
	// Solr keeps the results of the last asynchronous requests, whose ids its users choose.
	"/overseer/async_ids", "/overseer/collection-map-completed", "/overseer/collection-map-failure",
}

// isAppManaged reports whether a well-known application cleans up the children of z. parent may be nil.
func isAppManaged(z *znode, parent *parentZnode) bool {
	hasEnd := func(end string) bool { return strings.HasSuffix(z.path, end) }
	return (parent != nil && parent.appManaged) || isClickHouseTable(z.children) || slices.ContainsFunc(appManagedSuffixes, hasEnd)
}

// isClickHouseTable reports whether a znode with these children is a ClickHouse replicated table. The table's
// replicas need the last entries under "log" and "blocks", regardless of their age.
func isClickHouseTable(children []string) bool {
	lacks := func(name string) bool { return !slices.Contains(children, name) }
	return !slices.ContainsFunc([]string{"block_numbers", "log", "metadata", "replicas"}, lacks)
}
