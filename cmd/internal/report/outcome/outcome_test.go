package outcome

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

func TestServerRejectionsHaveSpecificExitCodes(t *testing.T) {
	for code, want := range map[wire.Code]int{
		wire.CodeQuotaExceeded:      exit.NotAuthorized,
		wire.CodeReconfigInProgress: exit.NotNow,
		wire.CodeNewConfigNoQuorum:  exit.Unavailable,
	} {
		got, _ := Of(&ops.Error{Op: "create", Path: "/a", Err: code})
		assert.Equal(t, want, got, "exit code for %v", code)
	}
}

// zooctl uses the Flag field to omit a hint if the suggested flag is unavailable or already set.
func TestErrorHintsDeclareWhichCommandLineFlagTheySuggest(t *testing.T) {
	for _, o := range outcomes {
		if strings.HasPrefix(o.hint.Text, "-") && o.hint.Flag == "" {
			t.Errorf("%v: the hint %q needs a Flag", o.err, o.hint.Text)
		}
	}
}

func TestErrorAboutRepeatedDisconnectsSuggestsCheckingLogs(t *testing.T) {
	code, hint := Of(session.ErrWriteKeepsDisconnecting)
	assert.Equal(t, exit.Unavailable, code, "exit code for ErrWriteKeepsDisconnecting")
	assert.Contains(t, hint.TextFor(0, "/a"), "logs", "hint for ErrWriteKeepsDisconnecting")
}
