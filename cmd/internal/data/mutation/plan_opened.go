package mutation

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

const undoOpening hints.Hint = "run `zooctl undo {id}` to restore the old values and ACLs"

// keepACLs names the commands, because import and mv have no --ignore flag.
const keepACLs = "with --ignore acl, cp and apply keep the destination's ACLs"

// isRestricted reports whether acl is known, and withholds a permission from some clients.
func isRestricted(acl []wire.ACL) bool { return acl != nil && ops.WorldPerms(acl) != wire.PermAll }

// opensZnode reports whether s replaces the restricted ACL of an existing znode with an open one.
func opensZnode(s backup.Step) bool {
	replacesACL := s.Action == backup.Change && s.Old != nil && !s.Old.AnyACL
	return replacesACL && isRestricted(s.Old.ACL) && !isRestricted(s.New.ACL)
}

// forgetOpenedByMapping removes the znodes that are restricted in source from p.opened. Only --map-acl can have
// opened them, so the user has asked for it.
func (p *Plan) forgetOpenedByMapping(ctx context.Context, source backup.Tree) error {
	restricted := make(map[string]bool)
	for n, err := range source.Nodes(ctx) {
		if err != nil {
			return err
		}
		if isRestricted(n.ACL) {
			restricted[path.Join(p.subject, strings.TrimPrefix(n.Path, source.Root()))] = true
		}
	}

	p.opened = slices.DeleteFunc(p.opened, func(path string) bool { return restricted[path] })
	return nil
}

// describeOpened returns the object of a sentence about opening c.opened, which must not be empty.
func (c *change) describeOpened() string {
	znodes := "znode " + c.opened[0]
	if len(c.opened) > 1 {
		znodes = fmt.Sprintf("znodes %s and %d more", c.opened[0], len(c.opened)-1)
	}
	return "the restricted " + znodes + " to every client"
}

// warnOfOpened warns about the restricted znodes that the plan has opened. err is the result of its writes.
//
// An export of open znodes does not mention ACLs at all, so users do not expect it to change any.
func (p *Plan) warnOfOpened(err error) {
	_, changed := p.plan.Written()
	wroteNothing := err != nil && changed == 0 && !mayBeApplied(err)
	p.opened = slices.DeleteFunc(p.opened, func(path string) bool { return p.WarnedOpen[path] })
	if len(p.opened) == 0 || wroteNothing {
		return
	}

	if p.WarnedOpen != nil {
		for _, path := range p.opened {
			p.WarnedOpen[path] = true
		}
	}

	verb := "has opened"
	switch {
	case p.gate.DryRun != nil && p.ACLsShown:
		return
	case p.gate.DryRun != nil:
		verb = "would open"
	case err != nil:
		verb = "may have opened"
	}

	advice := keepACLs
	if p.savedEntry.ID != 0 {
		advice = undoOpening.With(p.savedEntry.ID) + "; " + keepACLs
	}
	p.gate.Warn(fmt.Sprintf("warning: %s %s %s, as in the source; %s", p.gate.Command, verb, p.describeOpened(), advice))
}
