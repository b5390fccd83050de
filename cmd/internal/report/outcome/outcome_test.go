package outcome

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestARefusalOfTheServerIsNoInternalError(t *testing.T) {
	for code, want := range map[wire.Code]int{
		wire.CodeQuotaExceeded:      exit.NotAuthorized,
		wire.CodeReconfigInProgress: exit.NotNow,
		wire.CodeNewConfigNoQuorum:  exit.Unavailable,
	} {
		if got, _ := Of(&ops.Error{Op: "create", Path: "/a", Err: code}); got != want {
			t.Errorf("%v: exit %d, want %d", code, got, want)
		}
	}
}

func TestAHintThatBeginsWithAFlagNamesIt(t *testing.T) {
	for _, o := range outcomes {
		if strings.HasPrefix(o.hint.Text, "-") && o.hint.Flag == "" {
			t.Errorf("%v: the hint %q needs a Flag", o.err, o.hint.Text)
		}
	}
}

func TestWriteThatCostsItsConnectionsDoesNotSuggestAnotherEnsemble(t *testing.T) {
	if code, hint := Of(session.ErrWriteKeepsDisconnecting); code != exit.Unavailable || !strings.Contains(hint.TextFor(0, "/a"), "logs") {
		t.Errorf("exit %d, hint %+v", code, hint)
	}
}
