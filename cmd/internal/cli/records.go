package cli

import (
	"context"
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/localcluster"
)

// DemoRecords is the subdirectory of a demo cluster's directory that holds its undo records.
const DemoRecords = "records"

// recordsDir returns the directory that stores the undo journal and import records for the invocation's
// ensemble, or "" if there is none. For a cluster started by 'zooctl demo', it is inside the cluster's
// directory, so that the records are deleted with the cluster. That includes records written from other
// terminals.
func (m *Mutations) recordsDir() string {
	if c := m.localCluster(); c != nil {
		dir := filepath.Join(c.Folder(), DemoRecords)
		if _, err := os.Stat(dir); err == nil {
			return dir
		}
	}
	return m.shell.Dirs().State
}

// localCluster returns the local cluster that the invocation targets, or nil.
func (m *Mutations) localCluster() *localcluster.Cluster {
	t, err := m.sessions.Target(context.Background()) // contacts no server
	if err != nil {
		return nil
	}
	if m.shell.isDemo(t.String()) {
		return m.shell.Demo
	}

	name, err := localcluster.WithServer(t.Servers)
	if err != nil || name == "" {
		return nil
	}
	c, _ := localcluster.Open(name) // nil after an error
	return c
}
