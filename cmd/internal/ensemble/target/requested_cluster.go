package target

import (
	"net/url"
	"os"
	"strings"
)

// envRequested is the environment variable that records a failed 'cluster env NAME'. A script that evaluates the
// output of that command must not go on to use its previous ensemble, so the variable selects the cluster NAME anyway.
//
// The value is CLUSTER@CONTEXT@NAME, where CLUSTER and CONTEXT are the values that ZOOCTL_CLUSTER and ZOOCTL_CONTEXT
// had at the time. If the script changes one of those variables later, the new value wins. The request counts only
// while ZOOCTL_SERVERS is set and empty, so the next 'cluster env' or 'unset ZOOCTL_SERVERS' cancels it.
const envRequested = "ZOOCTL_REQUESTED_CLUSTER"

// RequestCluster returns a shell command that selects a cluster by name, without changing ZOOCTL_CLUSTER or
// ZOOCTL_CONTEXT. The command has no quotes, because some scripts run it without eval.
func RequestCluster(getenv func(string) string, name string) string {
	old := readEnsembleEnv(getenv)
	return "export ZOOCTL_SERVERS= " + envRequested + "=" + url.QueryEscape(old.Cluster) + "@" + url.QueryEscape(old.Context) + "@" + url.QueryEscape(name)
}

// requestedCluster returns the name given to [RequestCluster] and the values that it has overridden. Both are zero
// unless the request is in effect.
func (r *Resolver) requestedCluster() (name string, overridden Ensemble) {
	var request [3]string
	if _, set := os.LookupEnv("ZOOCTL_SERVERS"); set && r.Getenv("ZOOCTL_SERVERS") == "" {
		for i, escaped := range strings.SplitN(r.Getenv(envRequested), "@", len(request)) {
			request[i], _ = url.QueryUnescape(escaped)
		}
	}
	return request[2], Ensemble{Cluster: request[0], Context: request[1]}
}
