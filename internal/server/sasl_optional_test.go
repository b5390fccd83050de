package server_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestSessionStaysAnonymousAfterFailedLoginIfSASLIsOptional(t *testing.T) {
	t.Parallel()
	e := startWith(t, 1, time.Second, func(_ int, cfg *server.Config) {
		cfg.SASLUsers = map[string]string{"ann": "secret"}
		cfg.SASLOptional = true
	})
	c := wiretest.Connect(t, e.clients[0], sessionMillis)

	c.Must(wire.OpSASL, &wire.SASLToken{})
	c.Must(wire.OpSASL, &wire.SASLToken{Token: []byte(`username="ann",response=0`)})

	private := wiretest.Create("/private", "", 0)
	private.ACL = []wire.ACL{{Perms: wire.PermAll, Scheme: "sasl", ID: "ann"}}
	c.Must(wire.OpCreate, private)
	assert.Equal(t, wire.CodeNoAuth, c.Call(wire.OpGetData, wiretest.Read("/private")).Err, "read after a failed login")
}
