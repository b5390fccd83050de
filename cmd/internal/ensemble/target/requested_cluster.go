package target

import (
	"encoding/json"
	"os"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// envRequested holds the cluster name that a failed 'cluster env' was given, followed by the values that
// ZOOCTL_CLUSTER and ZOOCTL_CONTEXT had at that time. It counts only while ZOOCTL_SERVERS is set and empty, so the
// next 'cluster env' or 'unset ZOOCTL_SERVERS' undoes the failure.
const envRequested = "ZOOCTL_REQUESTED_CLUSTER"

// RequestCluster returns a shell command that selects a cluster by name, without changing ZOOCTL_CLUSTER or
// ZOOCTL_CONTEXT.
func RequestCluster(getenv func(string) string, name string) string {
	old := readEnsembleEnv(getenv)
	request, _ := json.Marshal([]string{name, old.Cluster, old.Context}) // cannot fail for strings
	return "export ZOOCTL_SERVERS= " + envRequested + "=" + shellquote.Word(string(request))
}

// requestedCluster returns the name given to [RequestCluster] and the values that it has overridden. Both are zero
// unless the request is in effect.
func (r *Resolver) requestedCluster() (name string, overridden Ensemble) {
	var request [3]string
	if _, set := os.LookupEnv("ZOOCTL_SERVERS"); set && r.Getenv("ZOOCTL_SERVERS") == "" {
		_ = json.Unmarshal([]byte(r.Getenv(envRequested)), &request) // the variable is usually empty
	}
	return request[0], Ensemble{Cluster: request[1], Context: request[2]}
}
