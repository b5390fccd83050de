package znode_test

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// copyOutcome is what [TestCopyMatrix] has observed of one cell.
type copyOutcome struct {
	copyCell
	commandResult

	before, after znodeStates // the whole ensemble
	want, got     znodeStates // the source and the copy, relative to their roots

	plan        *commandResult // what plan said before apply
	again       *commandResult // a second run after a success
	afterAgain  znodeStates
	diff        *commandResult // a comparison after an exact import
	fingerprint string         // of a seed
}

var copyInvariants = map[string]struct {
	fault      string
	isViolated func(*copyOutcome) bool
}{
	"leak":    {"a value that an anonymous client could not read at the source has become readable", (*copyOutcome).leaks},
	"opened":  {"an existing restricted znode has become open", (*copyOutcome).opensExisting},
	"public":  {"a new znode is open below a private parent, although it was not open below that parent", (*copyOutcome).createsOpenZnode},
	"silent":  {"the root is new and open below a private parent, and no message says so", (*copyOutcome).opensRootSilently},
	"inexact": {"a restore, rename, undo or seed has failed, or differs from the source", (*copyOutcome).isInexact},
	"values":  {"the command has succeeded without writing the values", (*copyOutcome).lacksValues},
	"refused": {"the copy of an open tree has been refused, although the user may write there", (*copyOutcome).isRefused},
	"outside": {"a znode outside the destination has changed", (*copyOutcome).changesOutside},
	"partial": {"the command has failed after writing", (*copyOutcome).failsAfterWriting},
	"plan":    {"plan has not predicted apply, or diff disagrees after an exact copy", (*copyOutcome).isMispredicted},
	"twice":   {"a second run has failed or changed something", (*copyOutcome).isNotIdempotent},
	"atomic":  {"a small move within one ensemble took several transactions", (*copyOutcome).isNotAtomic},
}

// copyLimits are the accepted violations.
var copyLimits = []struct {
	invariant, reason string
	applies           func(*copyOutcome) bool
}{
	{"inexact", "a chroot's root, a data directory and the files of d9039d954 do not record a private parent, so an open root inherits", func(o *copyOutcome) bool {
		recordsNoParent := o.origin == "chroot-root" || strings.HasPrefix(o.carrier, "disk") || strings.HasPrefix(o.carrier, "d9039d954")
		return recordsNoParent && o.code == 0 && o.want[""].kind == 'O' && !o.got[""].isOpen()
	}},
	{"public", "a root with further entries keeps its ACL inside a hand-made directory", func(o *copyOutcome) bool {
		return o.carrier == "nested-dir" && o.got[""].kind == 'E'
	}},
	{"public", "a default ACL does not apply to an open root, or it would make every move private", func(o *copyOutcome) bool {
		return o.flag == "default-auth" && o.got[""].isOpen() && o.got[""].kind == o.want[""].kind
	}},
	{"plan", "plan does not predict the refusal of a user without the admin permission", func(o *copyOutcome) bool {
		return o.user == "dev" && o.code == 77
	}},
	{"refused", "a mirror that was made with a login cannot tell that its tree is open", func(o *copyOutcome) bool {
		return o.isMirror() && o.writer() != "anonymous" && o.flag == "-" && strings.Contains(o.stderr, "--default-acl")
	}},
}

func (o *copyOutcome) violations() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(copyInvariants)), func(name string) bool { return !copyInvariants[name].isViolated(o) })
}

func (o *copyOutcome) isAccepted(invariant string) bool {
	for _, limit := range copyLimits {
		if limit.invariant == invariant && limit.applies(o) {
			return true
		}
	}
	return false
}

// acls returns the kinds of the copy's ACLs, and the start of a seed's fingerprint.
func (o *copyOutcome) acls() string {
	var kinds []byte
	for _, name := range slices.Concat(copyNames, []string{"/a/y"}) {
		kinds = append(kinds, max(o.got[name].kind, '-'))
	}
	return strings.TrimSuffix(string(kinds)+":"+o.fingerprint, ":")
}

func (o *copyOutcome) isNew(name string) bool {
	_, existed := o.before[o.destination()+name]
	return !existed
}

func (o *copyOutcome) isRestore() bool {
	return (o.place == "same" || o.place == "no-path") && o.carrier != "hand-made"
}

func (o *copyOutcome) keepsParent() bool {
	return path.Dir(o.destination()) == path.Dir(o.root()) && o.carrier != "hand-made"
}

// forgetsChroot reports whether the command lacks both the source's chroot and a destination, and so has to fail.
func (o *copyOutcome) forgetsChroot() bool { return o.place == "no-path" && o.sourceChroot() != "" }

func (o *copyOutcome) isExact() bool { return maps.Equal(o.got.contents(), o.want) }

// changed returns the full paths of the znodes that the command has created, changed or deleted.
func (o *copyOutcome) changed() (paths []string) {
	all := maps.Clone(o.before)
	maps.Copy(all, o.after)
	for p := range all {
		was, is := o.before[p], o.after[p]
		was.pzxid, is.pzxid = 0, 0
		if was != is {
			paths = append(paths, p)
		}
	}
	return slices.Sorted(slices.Values(paths))
}

func (o *copyOutcome) leaks() bool {
	// A hand-made directory has no source ensemble, and a seeded cluster enforces no ACLs.
	if o.carrier == "hand-made" || o.command == "seed" {
		return false
	}

	for name, z := range o.got {
		isPublished := o.want[name].kind == 'P' && z.isReadable() && z.value == o.want[name].value
		if isPublished && !o.updatesWithoutACL(name) && !o.asksToPublish(name) {
			return true
		}
	}
	return false
}

// updatesWithoutACL reports whether name exists already, and the source has no ACL for it. The znode then keeps its own
// ACL, as it would with the set command, so the owner of the destination has decided who reads the value.
func (o *copyOutcome) updatesWithoutACL(name string) bool { return !o.isNew(name) && !o.hasACLs() }

// asksToPublish reports whether the flag asks for an ACL for name that may be open.
func (o *copyOutcome) asksToPublish(name string) bool {
	switch o.flag {
	case "ignore-acl":
		return o.command == "cp" || !o.hasACLs() || !o.isNew(name)
	case "default-open":
		return name == "/a/y" || !o.hasACLs()
	}
	return false
}

func (o *copyOutcome) opensExisting() bool {
	for p, was := range o.before {
		if !was.isOpen() && o.after[p].isOpen() {
			return true
		}
	}
	return false
}

// isNewlyOpen reports whether the command has created name open below a private parent, without being asked to.
func (o *copyOutcome) isNewlyOpen(name string) bool {
	parent, isKnown := o.after[path.Dir(o.destination()+name)]
	return o.isNew(name) && o.got[name].isOpen() && isKnown && !parent.isOpen() && o.flag != "default-open"
}

func (o *copyOutcome) createsOpenZnode() bool {
	for name := range o.got {
		onPurpose := o.isRestore() || (o.keepsParent() && (o.parent == "private" || o.shape == "entry"))
		if name != "" {
			onPurpose = o.want[name].isOpen() && !o.want[name[:strings.LastIndexByte(name, '/')]].isOpen()
		}
		if o.isNewlyOpen(name) && !onPurpose {
			return true
		}
	}
	return false
}

func (o *copyOutcome) opensRootSilently() bool {
	return o.isNewlyOpen("") && o.got[""].kind == 'O' && o.command != "undo" && !strings.Contains(o.stderr, "is open to every client")
}

func (o *copyOutcome) isInexact() bool {
	hasSameParent := o.keepsParent() && !o.isNested() && o.parent == o.newParent && !o.forgetsChroot()
	mayCopyACLs := o.user == "admin" || (o.shape == "open" && o.parent == "open")
	usesSourceACLs := o.flag == "-" || (o.flag != "ignore-acl" && !o.wasDirectory() && o.edit == "-")

	mustBeExact := o.hasACLs() && hasSameParent && o.state == "missing" && mayCopyACLs && usesSourceACLs
	if o.command == "undo" || o.command == "seed" {
		mustBeExact = true
	}
	return mustBeExact && (o.code != 0 || !o.isExact()) && !o.leaks()
}

func (o *copyOutcome) lacksValues() bool {
	for name, z := range o.want {
		if o.code == 0 && o.got[name].value != z.value && !o.forgetsChroot() {
			return true
		}
	}
	return false
}

func (o *copyOutcome) isRefused() bool {
	wouldOpen := o.isRestore() && o.state == "private" && !o.wasDirectory() && o.flag != "ignore-acl"
	return o.code != 0 && o.shape == "open" && o.user != "dev" && !o.forgetsChroot() && !wouldOpen
}

func (o *copyOutcome) changesOutside() bool {
	return slices.ContainsFunc(o.changed(), func(p string) bool {
		isMoved := o.command == "mv" && isWithin(p, o.root())
		return !isWithin(p, o.destination()) && !isMoved
	})
}

func (o *copyOutcome) failsAfterWriting() bool { return o.code != 0 && len(o.changed()) > 0 }

func (o *copyOutcome) isMispredicted() bool {
	switch {
	case o.diff != nil:
		return o.diff.code != 0
	case o.plan == nil:
		return false
	case o.code != 0:
		return o.plan.code != o.code && (o.plan.code != 1 || o.code != 73)
	}

	changed := o.changed()
	return !slices.Equal(o.plan.paths, changed) || o.plan.code != min(len(changed), 1)
}

func (o *copyOutcome) isNotIdempotent() bool {
	return o.again != nil && (o.again.code != 0 || !maps.Equal(o.after, o.afterAgain))
}

func (o *copyOutcome) isNotAtomic() bool {
	return o.carrier == "mv" && o.code == 0 && o.got[""].czxid != o.after[path.Dir(o.root())].pzxid
}
