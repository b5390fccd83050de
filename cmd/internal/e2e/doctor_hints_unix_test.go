//go:build unix

package e2e_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/doctor"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/recipes"
)

func TestDoctorSuggestsCommandsToInspectOldZnodesAndLocks(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	for range 101 {
		must.Get(conn.Create(t.Context(), "/o l d/n-", nil, ops.CreateOptions{Parents: true, Sequential: true}))(t)
	}
	for _, client := range []*ops.Conn{conn, testzk.Dial(t, servers)} {
		must.Get(client.Create(t.Context(), "/l o c k/lock-", nil, ops.CreateOptions{Parents: true, Ephemeral: true, Sequential: true}))(t)
	}

	asked := doctor.Ask(t.Context(), health.Config{Ensemble: ops.Config{Servers: []string{servers}, ConnectTimeout: testwait.Timeout}}, false)
	report, err := doctor.Examine(t.Context(), conn, asked, doctor.Options{InLine: recipes.InLine, Now: time.Now().Add(8 * 24 * time.Hour)})
	require.NoError(t, err)

	var printed string
	for _, f := range report.Findings {
		printed += hints.WithTargetFlags(f.Advice, []string{"--servers", servers}) + "\n"
	}

	assert.Contains(t, hinttest.Follow(t, "doctor.showHolder", printed), "holds", "the suggested command should show the lock holder")

	// The test made the znodes look old by passing a time eight days in the future to doctor.Examine. The command that
	// the report suggests for listing old znodes uses the real clock, so its output must be empty.
	assert.Empty(t, hinttest.Follow(t, "doctor.listOld", printed), "old znodes listed by the suggested command")
}

// The suggested command must delete the znodes without ending the session, and spare those of other sessions.
func TestDoctorSuggestsEmptyingAHeavySessionBeforeItEnds(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	heavy := testzk.Dial(t, servers)
	light := testzk.Dial(t, servers)
	ephemeral := ops.CreateOptions{Parents: true, Ephemeral: true}
	must.Get(light.Create(t.Context(), "/app/light", nil, ephemeral))(t)

	// The paths exceed jute.maxbuffer, so they cannot be deleted in one transaction.
	for i := range 60 {
		path := fmt.Sprintf("/app/%d/%s", i, strings.Repeat("x", 20_000))
		must.Get(heavy.Create(t.Context(), path, nil, ephemeral))(t)
	}

	asked := doctor.Ask(t.Context(), health.Config{Ensemble: ops.Config{Servers: []string{servers}, ConnectTimeout: testwait.Timeout}}, false)
	heavySessionAdvice := func() string {
		report := must.Get(doctor.Examine(t.Context(), light, asked, doctor.Options{}))(t)
		for _, f := range report.Findings {
			if f.Rule == "heavy-session" {
				return hints.WithTargetFlags(f.Advice, []string{"--servers", servers})
			}
		}
		return ""
	}

	hinttest.Follow(t, "doctor.emptySession", heavySessionAdvice())

	require.NoError(t, light.Sync(t.Context(), "/"))
	assert.Empty(t, heavySessionAdvice(), "advice after the suggested command")
	assert.NoError(t, heavy.Sync(t.Context(), "/"), "Sync on the emptied session")

	_, _, err := light.Get(t.Context(), "/app/light")
	assert.NoError(t, err, "Get of another session's ephemeral znode")
}
