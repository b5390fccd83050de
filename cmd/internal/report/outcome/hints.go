package outcome

import "github.com/zooctl/zooctl/internal/text/hints"

// Hint templates for the errors in outcome.go. A parameter in braces is replaced with the path or name that
// failed.
const (
	removeTree        hints.Hint = "run `zooctl tree {path}` to list the children, or `zooctl rm -r {path}` to delete the znode and all its descendants"
	setValue          hints.Hint = "run `zooctl get {path}` to see the current value, or `zooctl set {path} VALUE` to replace it"
	findClient        hints.Hint = "stop the client that creates the znode; run `zooctl stat --owner {path}` to identify that client"
	showVersion       hints.Hint = "the znode has been modified; run `zooctl stat {path}` to see its current version"
	otherEnsemble     hints.Hint = "use --servers HOST:PORT to connect to another ensemble, or run `zooctl cluster up` to start a local one"
	addIdentity       hints.Hint = "use --auth SCHEME:@FILE or SCHEME:env:VAR to authenticate one command, or `addauth SCHEME @FILE` to authenticate the whole session"
	makeRoom          hints.Hint = "run `zooctl quota get /` to see the limits, `zooctl du PATH` to see what fills a subtree, and `zooctl rm -r UNNEEDED` to make room; an administrator can raise a limit with `zooctl quota set PATH --hard-znodes N` or --hard-bytes"
	showQuotas        hints.Hint = "run `zooctl quota get /` to list the quotas"
	listUndo          hints.Hint = "run `zooctl undo ls` to see the undo history"
	createCluster     hints.Hint = "run `zooctl cluster ls` to list the clusters, or `zooctl cluster up {name}` to create this cluster"
	startCluster      hints.Hint = "run `zooctl cluster up {name}` to start it"
	addContext        hints.Hint = "run `zooctl context ls` to list the saved connections, or `zooctl context add {name} --servers SERVERS` to create this context"
	dropBrokenCluster hints.Hint = "restore the file, or use the zooctl version that wrote it; to delete the cluster and its data instead, run `zooctl cluster down {name}`"
)
