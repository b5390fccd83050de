package outcome

import "github.com/zooctl/zooctl/internal/advice"

const (
	removeTree        advice.Hint = "`zooctl tree {path}` shows them; `zooctl rm -r {path}` removes the znode with everything below it"
	setValue          advice.Hint = "`zooctl get {path}` shows its value, and `zooctl set {path} VALUE` replaces it"
	findClient        advice.Hint = "end the client first: `zooctl stat --owner {path}` names it"
	showVersion       advice.Hint = "the znode was changed since: `zooctl stat {path}` shows its version"
	otherEnsemble     advice.Hint = "--servers HOST:PORT names another ensemble; `zooctl cluster up` starts one here"
	raiseQuota        advice.Hint = "`zooctl quota get /` shows the limits; `zooctl quota set PATH --hard-znodes N` or --hard-bytes raises one"
	showQuotas        advice.Hint = "`zooctl quota get /` shows the quotas"
	listUndo          advice.Hint = "`zooctl undo ls` lists what can be undone"
	createCluster     advice.Hint = "`zooctl cluster ls` lists the clusters, `zooctl cluster up {name}` creates this one"
	startCluster      advice.Hint = "`zooctl cluster up {name}` starts it"
	addContext        advice.Hint = "`zooctl context ls` lists the contexts, `zooctl context add {name} --servers SERVERS` stores this one"
	dropBrokenCluster advice.Hint = "restore the file, or use the zooctl that wrote it; `zooctl cluster down {name}` deletes the cluster with its data"
)
