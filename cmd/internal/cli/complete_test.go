package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/completion"
	"github.com/zooctl/zooctl/ops"
)

func TestCompletionTimeoutIsShortOnlyDuringAKnownOutage(t *testing.T) {
	a := New(nil, nil, nil, func(string) string { return "" }, nil)
	a.Shell.Interactive, a.Shell.Ensemble = true, Ensemble{Servers: "zk.invalid:2181"}
	a.Shell.sessions.recordSessionKey(a.Shell.Ensemble, "key")
	assert.Equal(t, completion.Timeout, NewCompleter(a).pathCompletionTimeout(), "timeout before the first dial")

	a.Shell.sessions.recordDial("key", ops.ErrNoServer)
	assert.Equal(t, completion.OutageTimeout, NewCompleter(a).pathCompletionTimeout(), "timeout after a failed dial")

	a.Shell.sessions.recordDial("key", nil)
	assert.Equal(t, completion.Timeout, NewCompleter(a).pathCompletionTimeout(), "timeout after the servers have returned")
}
