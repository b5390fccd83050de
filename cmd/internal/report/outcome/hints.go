package outcome

import "github.com/zooctl/zooctl/internal/text/hints"

// Hint templates for the errors in outcome.go. A parameter in braces is replaced with the path or name that
// failed.
const (
	removeTree        hints.Hint = "run `zooctl tree {path}` to list the children, or `zooctl rm -r {path}` to delete the znode and all its descendants"
	setValue          hints.Hint = "`zooctl get {path}` shows its value, and `zooctl set {path} VALUE` replaces it"
	findClient        hints.Hint = "stop the client first: `zooctl stat --owner {path}` identifies it"
	showVersion       hints.Hint = "the znode has been modified: `zooctl stat {path}` shows its version"
	otherEnsemble     hints.Hint = "--servers HOST:PORT selects another ensemble; `zooctl cluster up` starts a local one"
	addIdentity       hints.Hint = "--auth SCHEME:@FILE or SCHEME:env:VAR adds an identity to one command; `addauth SCHEME @FILE` adds it to the session"
	raiseQuota        hints.Hint = "`zooctl quota get /` shows the limits; `zooctl quota set PATH --hard-znodes N` or --hard-bytes raises one"
	showQuotas        hints.Hint = "`zooctl quota get /` shows the quotas"
	listUndo          hints.Hint = "`zooctl undo ls` lists what can be undone"
	createCluster     hints.Hint = "`zooctl cluster ls` lists the clusters, `zooctl cluster up {name}` creates this one"
	startCluster      hints.Hint = "`zooctl cluster up {name}` starts it"
	addContext        hints.Hint = "`zooctl context ls` lists the contexts, `zooctl context add {name} --servers SERVERS` creates this one"
	dropBrokenCluster hints.Hint = "restore the file, or use the zooctl version that wrote it; `zooctl cluster down {name}` deletes the cluster with its data"
)
