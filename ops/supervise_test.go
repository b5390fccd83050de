package ops_test

import (
	"context"
	"errors"
	"log"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The tests of the timeouts of Supervise are in recipes/internal/simtest.

var errTaskStarted = errors.New("the task has started")

// superviseUntilStart returns errTaskStarted if Supervise gets as far as starting a task.
func superviseUntilStart(t *testing.T, cfg ops.Config) error {
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	cfg.ConnectTimeout = testwait.Timeout
	cfg.OnMessage = func(string) {}
	return ops.Supervise(ctx, cfg, func(context.Context, *ops.Conn) error {
		stop(errTaskStarted)
		return nil
	})
}

func TestSuperviseFailsOnlyIfTheLoginIsRejected(t *testing.T) {
	t.Parallel()
	addr := testzk.Embedded(t, 1, func(c *server.Config) { c.SASLUsers = map[string]string{"app": "right"} })

	for name, test := range map[string]struct {
		login ops.Auth
		want  error
	}{
		"right SASL password": {ops.Auth{Scheme: ops.SchemeSASL, Data: []byte("app:right")}, errTaskStarted},
		"wrong SASL password": {ops.Auth{Scheme: ops.SchemeSASL, Data: []byte("app:wrong")}, ops.ErrNoAuth},
		"any digest password": {ops.Auth{Scheme: "digest", Data: []byte("app:any")}, errTaskStarted},
		"unknown scheme":      {ops.Auth{Scheme: "unknown", Data: []byte("app:right")}, ops.ErrNoAuth},
	} {
		err := superviseUntilStart(t, ops.Config{Servers: []string{addr}, Auth: []ops.Auth{test.login}})
		assert.ErrorIs(t, err, test.want, name)

		err = superviseUntilStart(t, ops.Config{Servers: []string{addr, "127.0.0.1:1"}, Auth: []ops.Auth{test.login}})
		assert.ErrorIs(t, err, test.want, "%s, while another server is down", name)
	}
}

func TestSuperviseFailsIfTheSettingsAreInvalid(t *testing.T) {
	t.Parallel()
	assert.ErrorContains(t, superviseUntilStart(t, ops.Config{}), "no servers specified")
}

// messageWriter passes the lines of a logger to messages.
type messageWriter struct{ messages }

func (w *messageWriter) Write(line []byte) (int, error) {
	w.add(string(line))
	return len(line), nil
}

func TestSuperviseLogsToTheStandardLoggerByDefault(t *testing.T) {
	var logged messageWriter
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	runs := 0
	cfg := ops.Config{Servers: []string{testzk.First(clustertest.Start(t, 1))}}
	err := ops.Supervise(ctx, cfg, func(context.Context, *ops.Conn) error {
		runs++
		if runs == 2 {
			stop()
		}
		return errors.New("broken")
	})

	assert.ErrorIs(t, err, context.Canceled, "result of Supervise")
	assert.Equal(t, 1, logged.count("zookeeper: restarting a task: broken"), "restarts in the log %q", logged.String())
}
