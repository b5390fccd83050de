package backup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestApplyOfDirectoryReadsOnlyTheACLsThatNewZnodesInherit(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c, dir := testzk.Dial(t, p.Addr), t.TempDir()

	addFile := func(subdirectory int, name string) {
		parent := filepath.Join(dir, fmt.Sprint(subdirectory))
		require.NoError(t, os.MkdirAll(parent, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(parent, name), []byte("value"), 0o600))
	}
	aclsReadByApply := func() int {
		f := must.Get(backup.OpenFolder(dir, backup.FolderOptions{Root: "/app"}))(t)
		defer f.Close()

		p.Counts()
		must.Get(backup.Apply(t.Context(), c, f, backup.ImportOptions{}))(t)
		return p.Counts()[wire.OpGetACL]
	}

	for i := range 10 {
		addFile(i, "first")
	}
	assert.Equal(t, 1, aclsReadByApply(), "ACLs read for a new subtree")
	assert.Zero(t, aclsReadByApply(), "ACLs read for an unchanged subtree")

	addFile(3, "second")
	addFile(3, "third")
	assert.Equal(t, 1, aclsReadByApply(), "ACLs read for two new siblings")
}
