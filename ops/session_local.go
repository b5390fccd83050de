package ops

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
)

var errLocalSession = errtext.New(wire.CodeEphemeralOnLocalSession,
	"this server keeps local sessions, which cannot have ephemeral znodes; set localSessionsUpgradingEnabled=true in its zoo.cfg")

// rejectsEphemerals reports whether this is a local session that the server will not upgrade. In that case,
// Apache ZooKeeper answers an ephemeral create inside a transaction with "session expired"; only a plain
// create returns the real error. The probe sent here never creates anything, because its parent does not
// exist.
func (z *zkTransport) rejectsEphemerals() bool {
	ctx, cancel := context.WithTimeout(z.c.ctx, z.c.cfg.ConnectTimeout)
	defer cancel()
	create := wire.CreateRequest{Path: ensembleConfigPath + "/none/none", ACL: wire.WorldACL(), Flags: wire.FlagEphemeral}
	_, err := z.roundTrip(ctx, request{op: wire.OpCreate, path: create.Path, body: &create})
	return errors.Is(err, wire.CodeEphemeralOnLocalSession)
}
