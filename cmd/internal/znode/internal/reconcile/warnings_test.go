package reconcile

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestLastingFailureCausesOneWarning(t *testing.T) {
	var got string
	l := &Loop{ctx: t.Context(), changed: make(chan struct{}, 1), Config: Config{
		Notice: func(string) { got += "notice" },
		Warn:   func(string) { got += "warning" },
	}}

	invalid := errors.New("invalid file")
	for i, step := range []struct {
		err  error
		want string
	}{
		{backup.ErrConflict, "notice"}, {invalid, "warning"}, {ops.ErrNoServer, "notice"}, {invalid, "notice"},
		{nil, ""}, {invalid, "warning"}, {ops.ErrNoAuth, "warning"},
	} {
		got = ""
		l.scheduleApply()
		l.awaitNextApply(step.err)
		assert.Equal(t, step.want, got, "message after apply %d returned %v", i+1, step.err)
	}
}
