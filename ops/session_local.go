package ops

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops/wire"
)

var errLocalSession = errtext.New(wire.CodeEphemeralOnLocalSession,
	"this server keeps local sessions, which cannot have ephemeral znodes; set localSessionsUpgradingEnabled=true in its zoo.cfg")

// refusesEphemerals reports whether the session is a local one that the server does not upgrade. Inside a transaction
// Apache ZooKeeper then answers that the session has expired; only a plain create gets the true reason. This one
// cannot succeed, since its parent does not exist.
func (s *zkTransport) refusesEphemerals() bool {
	ctx, cancel := context.WithTimeout(s.c.ctx, s.c.cfg.ConnectTimeout)
	defer cancel()
	create := wire.CreateRequest{Path: ensembleConfig + "/none/none", ACL: wire.WorldACL(), Flags: wire.FlagEphemeral}
	_, err := s.roundTrip(ctx, request{op: wire.OpCreate, path: create.Path, body: &create})
	return errors.Is(err, wire.CodeEphemeralOnLocalSession)
}
