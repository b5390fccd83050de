package ops

import (
	"context"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops/wire"
)

const closeOthers hints.Hint = "{path} is open to every client: --default-acl closes only new znodes; `zooctl acl set -r {path} ENTRY` closes the others"

// DefaultACL returns the ACL that a znode at path gets if it is created without one, and its missing parents
// too. It sends requests only if the session [Conn.CopiesParentACL].
func (c *Conn) DefaultACL(ctx context.Context, path string) ([]wire.ACL, error) {
	if err := CheckPath(path + "0"); err != nil { // it may be the prefix of a sequential znode
		return nil, wrapError("create", path, err)
	}
	acl, err := c.newACLChoice(ctx).bySetting(ctx, addChroot(c.cfg.Chroot, path))
	return acl, wrapError("create", path, err)
}

// CopiesParentACL returns ParentACL of the session's [Config].
func (c *Conn) CopiesParentACL() bool { return c.cfg.ParentACL }

// lacksACL reports whether op creates a znode and leaves its ACL to the session.
func lacksACL(op wire.MultiOp) bool {
	return op.DefaultACL && isCreate(op.Op) && slices.Equal(op.Create.ACL, wire.WorldACL())
}

// aclChoice chooses the ACLs for the znodes of one transaction. Its paths include the chroot. The first rule
// that applies decides:
//
//  1. Inside a recipe: the ACL of the recipe's path, unless that is open or cannot be copied.
//  2. The session's setting: ParentACL or DefaultACL.
//  3. All permissions for every client.
type aclChoice struct {
	c       *Conn
	recipe  *recipeScope // nil for other writes
	guesses bool         // an unknown ACL counts as open until the reply says otherwise

	known    map[string]pathACL
	made     map[string]bool // the znodes in known that the transaction creates
	verify   []string        // the paths with an ACL to read behind the transaction
	exposed  []string        // the open znodes with which a recipe begins
	warnings []string
}

func (c *Conn) newACLChoice(ctx context.Context) *aclChoice {
	recipe, _ := ctx.Value(recipeKey{}).(*recipeScope)
	return &aclChoice{c: c, recipe: recipe, known: make(map[string]pathACL), made: make(map[string]bool)}
}

func (c *Conn) hasACLSetting() bool { return c.cfg.ParentACL || len(c.cfg.DefaultACL) > 0 }

// mayGuess reports whether a transaction can do without the round trip for an ACL. A session without an identity
// hardly meets a closed path at which it may write, and the znodes of a lock's queue hold nothing of value.
func (c *Conn) mayGuess(ctx context.Context, txn []wire.MultiOp) bool {
	if c.hasACLSetting() || len(c.auth()) > 0 || c.cfg.TLS != nil || c.cfg.Kerberos != nil {
		return false
	}
	return session.GuessesACL(ctx) || !slices.ContainsFunc(txn, func(op wire.MultiOp) bool {
		return op.Create.Flags != wire.FlagEphemeral|wire.FlagSequential && op.Create.Flags != wire.FlagContainer
	})
}

// fill returns the transaction with an ACL for every znode.
func (a *aclChoice) fill(ctx context.Context, txn []wire.MultiOp) ([]wire.MultiOp, error) {
	txn = slices.Clone(txn)
	for i := range txn {
		op := &txn[i]
		if lacksACL(*op) {
			if err := a.fillOne(ctx, op); err != nil {
				return nil, err
			}
			if op.OpenACL != nil && slices.Equal(op.Create.ACL, wire.WorldACL()) {
				op.Create.ACL = op.OpenACL
			}
		}
		if path := op.Create.Path; isCreate(op.Op) && !isSequential(*op) && a.recipe.home(path) == "" {
			a.known[path] = pathACL{entries: op.Create.ACL}
			a.made[path] = true
		}
	}
	return txn, nil
}

func isSequential(op wire.MultiOp) bool {
	flags := op.Create.Flags
	return flags == wire.FlagSequential || flags == wire.FlagEphemeral|wire.FlagSequential || flags == wire.FlagTTLSeq
}

func (a *aclChoice) fillOne(ctx context.Context, op *wire.MultiOp) (err error) {
	path := op.Create.Path
	if home := a.recipe.home(path); home != "" {
		op.Create.ACL, err = a.recipeACL(ctx, home, path)
		return err
	}
	if op.Create.ACL, err = a.bySetting(ctx, path); err != nil || a.recipe == nil {
		return err
	}
	parent := Parent(path)
	if !a.c.hasACLSetting() && !a.made[parent] {
		a.exposed = appendNew(a.exposed, path)
		a.verify = appendNew(a.verify, parent)
	}
	if op.Op != wire.OpCreateContainer || isOpen(op.Create.ACL) {
		return nil
	}
	// Once the servers have deleted a container, any client that may create in its parent can take its place.
	above, err := a.lookUp(ctx, parent)
	if above.entries == nil || WorldPerms(above.entries)&wire.PermCreate != 0 {
		op.Op = wire.OpCreate
		op.Create.Flags = 0
	}
	return err
}

// recipeACL returns the ACL for a znode of the recipe at home.
func (a *aclChoice) recipeACL(ctx context.Context, home, path string) ([]wire.ACL, error) {
	found, err := a.lookUp(ctx, home)
	switch {
	case err != nil:
		return nil, err
	case found.missing:
		return a.bySetting(ctx, home)
	case isOpen(found.entries):
		acl, err := a.bySetting(ctx, path)
		if !isOpen(acl) && !a.made[home] {
			a.warnings = appendNew(a.warnings, closeOthers.With(a.displayPath(home)))
		}
		return acl, err
	case !found.partial:
		return found.entries, nil
	case a.c.cfg.ParentACL:
		return nil, a.cannotCopy(home)
	case a.c.hasACLSetting():
		a.warn("new znodes of %s get the ACL of --default-acl, because "+hiddenACL+"; clients that it does not name cannot use them", home)
	default:
		a.warn("new znodes of %s are open to every client, because "+hiddenACL+"; grant it the permission a there, or set --default-acl", home)
	}
	return a.bySetting(ctx, path)
}

const hiddenACL = "the servers hide the ACL of that path, or its password hashes, from this session"

func (a *aclChoice) bySetting(ctx context.Context, path string) ([]wire.ACL, error) {
	if !a.c.hasACLSetting() {
		return wire.WorldACL(), nil
	}
	if !a.c.cfg.ParentACL {
		return a.c.cfg.DefaultACL, nil
	}
	parent := Parent(path)
	found, err := a.lookUp(ctx, parent)
	switch {
	case err != nil:
		return nil, err
	case found.missing && parent != "/":
		return a.bySetting(ctx, parent)
	case found.partial:
		return nil, a.cannotCopy(parent)
	}
	return found.entries, nil
}

func (a *aclChoice) cannotCopy(path string) error {
	return errtext.New(ErrNoAuth, "the ACL of %s cannot be copied, because "+hiddenACL+"; grant it the permission a there, or list the entries in --default-acl", a.displayPath(path))
}

// lookUp returns the ACL of a znode. If that is not certain, it also notes the path for verification.
func (a *aclChoice) lookUp(ctx context.Context, path string) (pathACL, error) {
	if found, ok := a.known[path]; ok {
		return found, nil
	}
	found, recent := a.recipe.cachedACL(path)
	switch {
	case recent:
	case a.guesses:
		found = pathACL{entries: wire.WorldACL()}
	default:
		var err error
		if found, err = a.c.pathACLOf(a.c.do(ctx, aclRequest(path))); err != nil {
			return found, err
		}
		a.recipe.cacheACL(path, found)
	}
	if recent || a.guesses || found.missing {
		a.verify = appendNew(a.verify, path)
	}
	a.known[path] = found
	return found, nil
}

// report gives the user the warnings about a transaction that was applied.
func (a *aclChoice) report() {
	const use = wire.PermAll &^ wire.PermAdmin
	for _, path := range a.exposed {
		above, ok := a.known[Parent(path)]
		if ok && !above.missing && WorldPerms(above.entries)&use != use {
			a.warn("the new znode %s is open to every client, although its parent is not; --default-acl parent copies the parent's ACL", path)
		}
	}
	for _, line := range a.warnings {
		a.c.warn(line)
	}
}

func (a *aclChoice) warn(format, path string) {
	a.warnings = appendNew(a.warnings, fmt.Sprintf(format, a.displayPath(path)))
}

// displayPath returns a path for a message. A parent of the chroot has no other name than its own.
func (a *aclChoice) displayPath(path string) string {
	if chroot := a.c.cfg.Chroot; chroot != "" && covers(chroot, path, true) {
		return stripChroot(chroot, path)
	}
	return path
}

func (c *Conn) warn(line string) {
	if c.cfg.OnMessage != nil {
		c.cfg.OnMessage(line)
	}
}

func appendNew(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}
