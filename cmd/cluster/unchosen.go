package cluster

import (
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/localcluster"
)

// unchosenFile is in the folder of a cluster that was started without becoming the default, and without
// variables that lead to it. Its script may believe that later commands go there.
const unchosenFile = "unchosen"

func markUnchosen(s localcluster.Status) error {
	return os.WriteFile(filepath.Join(s.Dir, unchosenFile), nil, 0o600)
}

// newerUnchosen returns the name of a marked cluster that was started after c became the default, if the line means c
// only for being the default. Otherwise it returns "".
func newerUnchosen(a *cli.App, c *localcluster.Cluster, name string) string {
	variables := a.Shell.Getenv("ZOOCTL_SERVERS") + a.Shell.Getenv("ZOOCTL_CLUSTER") + a.Shell.Getenv("ZOOCTL_CONTEXT")
	if variables != "" || a.Line.Ensemble.Count() > 0 || a.Shell.Interactive {
		return ""
	}
	if current, err := a.Dirs().Current(); err == nil && !current.IsZero() && current.Cluster != name { // a shell has chosen its own
		return ""
	}
	chosenAt := a.Dirs().ChosenAt()
	all := filepath.Dir(c.Folder())
	clusters, _ := os.ReadDir(all) // without the folder, c is gone too
	for _, other := range clusters {
		if mark, err := os.Stat(filepath.Join(all, other.Name(), unchosenFile)); err == nil && mark.ModTime().After(chosenAt) {
			return other.Name()
		}
	}
	return ""
}
