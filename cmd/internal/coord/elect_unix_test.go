//go:build linux || darwin

package coord_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/election"
)

func TestElectSharesElectionWithGoCandidate(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers, testwait.SessionTimeout)
	started := filepath.Join(t.TempDir(), "started")
	var rival, resign *cmdtest.Process
	err := election.Run(t.Context(), c, "/e", "library", func(term context.Context, _ int64) error {
		rival = cmdtest.Start(t, servers, "elect", "run", "/e", "--id", "command", "--", "touch", started)
		cmdtest.AwaitContenders(t, c, "/e", 2)
		assert.Equal(t, "library\n", cmdtest.Run(t, 0, servers, "elect", "who", "/e"), "output of elect who")
		resign = cmdtest.Start(t, servers, "elect", "resign", "/e")
		testwait.Until(t, "the Go leader is asked to resign", func() bool { return term.Err() != nil })
		assert.NoFileExists(t, started, "the rival's command ran during the Go leader's term")
		return nil
	})
	require.ErrorIs(t, err, election.ErrResign, "result of Run")
	resign.ExpectExit(0)
	rival.ExpectExit(0)
	assert.FileExists(t, started, "the rival's command did not run")
}
