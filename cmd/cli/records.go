package cli

import (
	"context"
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/localcluster"
)

// DemoRecords is the folder for undo records within the folder of a demo's cluster.
const DemoRecords = "records"

// recordsDir returns the folder for what zooctl remembers of its changes to the ensemble of the
// line, or "". The records of a demo end with it, also those of other terminals.
func (a *App) recordsDir() string {
	if c := a.localCluster(); c != nil {
		dir := filepath.Join(c.Folder(), DemoRecords)
		if _, err := os.Stat(dir); err == nil {
			return dir
		}
	}
	return a.Dirs().State
}

// localCluster returns the cluster of this machine that the line works on, or nil.
func (a *App) localCluster() *localcluster.Cluster {
	t, err := a.Target(context.Background()) // it asks no server
	if err != nil {
		return nil
	}
	if a.Shell.isDemo(t.String()) {
		return a.Shell.Demo
	}
	name, err := localcluster.WithServer(t.Servers)
	if err != nil || name == "" {
		return nil
	}
	c, _ := localcluster.Open(name) // nil after an error
	return c
}
