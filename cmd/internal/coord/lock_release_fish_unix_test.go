//go:build linux || darwin

package coord_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestFishCanEvaluateTheOutputOfLockRelease(t *testing.T) {
	testkind.SkipIfShort(t)
	testkind.Program(t, "fish")
	t.Parallel()
	script := `fish --no-config -c 'for i in 1 2
		eval "$(zooctl lock hold /l --try --pid $fish_pid)"
		eval "$(zooctl lock release)"
		echo "$status [$ZOOCTL_HOLD]"
	end' 2>&1`
	assert.Equal(t, "0 []\n0 []\n", runHoldScript(t, clustertest.Start(t, 1), script), "output of the script")
}

func TestLockReleasePrintsAPlainUnsetCommandForOtherShells(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	script := `export SHELL=/usr/bin/fish
		eval "$(zooctl lock hold /l --pid $$)"
		$(zooctl lock release)
		echo "$? ${ZOOCTL_HOLD-removed}"`
	assert.Equal(t, "0 removed\n", runHoldScript(t, clustertest.Start(t, 1), script), "output of the script")
}
