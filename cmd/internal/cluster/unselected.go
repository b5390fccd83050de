package cluster

import (
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/localcluster"
)

// unselectedMarker is the name of a marker file in the directory of a cluster that was started with 'up
// --unique' but without '-o env'. Such a cluster is neither the default nor selected by environment
// variables, but the script that started it may wrongly assume that later commands go to it. The marker lets
// destructive commands fail instead of acting on the default cluster.
const unselectedMarker = "unchosen"

func markUnselected(s localcluster.Status) error {
	return os.WriteFile(filepath.Join(s.Dir, unselectedMarker), nil, 0o600)
}

// newerUnselectedCluster returns the name of a cluster with an unselectedMarker that was started after c became the
// default. It returns "" if there is none, or if c was selected explicitly rather than by default.
func newerUnselectedCluster(a *cli.App, c *localcluster.Cluster, name string) string {
	if target.IsSelectedByEnv(a.Shell.Getenv) || a.Line.Ensemble.Count() > 0 || a.Shell.Interactive {
		return ""
	}
	// If the stored choice names another ensemble, c was selected in zooctl's shell.
	if current, err := a.Shell.Dirs().Current(); err == nil && !current.IsZero() && current.Cluster != name {
		return ""
	}
	return unselectedSinceLastChoice(a, c)
}

// unselectedSinceLastChoice returns the name of a cluster that got an unselectedMarker after the default last
// changed, or "". c is any local cluster.
func unselectedSinceLastChoice(a *cli.App, c *localcluster.Cluster) string {
	chosenAt := a.Shell.Dirs().ChosenAt()
	all := filepath.Dir(c.Folder())
	clusters, _ := os.ReadDir(all) // if this directory is missing, c is gone too
	for _, other := range clusters {
		if mark, err := os.Stat(filepath.Join(all, other.Name(), unselectedMarker)); err == nil && mark.ModTime().After(chosenAt) {
			return other.Name()
		}
	}
	return ""
}
