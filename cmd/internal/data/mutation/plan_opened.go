package mutation

import (
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

const openFirst hints.Hint = "add --ignore acl to keep the ACLs of the destination, or first open each such znode, as with `zooctl acl set {path} world:anyone:cdrwa`; the plan command lists them"

// Opened returns the restricted znodes that are open to every client in the source. See [backup.Step.Opens].
func (p *Plan) Opened() []string { return p.opened }

// RejectOpening fails if the plan would open a restricted znode to every client. An export of open znodes does not
// mention ACLs at all, so users do not expect it to change any.
//
// ensembleFlags select the destination in the hint, if that is not the ensemble of the command line.
func (p *Plan) RejectOpening(ensembleFlags ...string) error {
	if len(p.opened) == 0 {
		return nil
	}

	err := errtext.New(ops.ErrNodeExists, "refused: this would open %s, as in the source; nothing was changed", p.describeOpened())
	hint := hints.WithTargetFlags(openFirst.With(pattern.Escape(p.opened[0])), ensembleFlags)
	return &failure.Failure{Op: p.gate.Command, Path: p.subject, Err: err, Hint: hint}
}

// warnOfOpening is for a move that has to be finished, although that opens restricted znodes.
func (p *Plan) warnOfOpening() {
	if len(p.opened) > 0 {
		p.gate.Warn(fmt.Sprintf("warning: %s opens %s, as in the source", p.gate.Command, p.describeOpened()))
	}
}

// describeOpened returns the object of a sentence about opening p.opened, which must not be empty.
func (p *Plan) describeOpened() string {
	znodes := "znode "
	if len(p.opened) > 1 {
		znodes = "znodes "
	}
	return "the restricted " + znodes + summarizePaths(p.opened) + " to every client"
}
