package target

import (
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// KeepAsMember is like [Resolver.Keep] for a shell that switches to e. It prevents a user from accidentally
// bypassing a read-only or protected context by connecting to one of its servers by address.
//
// If e shares a server with a context that the shell has used, and their chroots overlap, the snapshot
// inherits that context's safeguards and settings. The context is returned as origin. The most recently used
// context takes precedence.
func (r *Resolver) KeepAsMember(e Ensemble) (kept *Kept, origin *Target) {
	kept = r.Keep(e)
	servers, chroot, err := ops.ParseServers(e.Servers)
	if err != nil {
		return kept, nil
	}
	member := Target{Servers: servers, Chroot: chroot}
	for _, used := range slices.Backward(kept.usedContexts) {
		if member.overlaps(used.String()) {
			kept.origin = used
			return kept, r.withNewSafeguards(*used)
		}
	}
	return kept, nil
}

// Origin returns the context from which e inherits its read-only and protected settings, or nil if there is
// none. See [Resolver.KeepAsMember].
func (r *Resolver) Origin(e Ensemble) *Target {
	if r.Kept == nil || r.Kept.origin == nil || r.Kept.Ensemble != e {
		return nil
	}
	return r.withNewSafeguards(*r.Kept.origin)
}

// withNewSafeguards adds the safeguards that a context has gained since t was resolved.
func (r *Resolver) withNewSafeguards(t Target) *Target {
	now, _ := r.dirs().Context(t.Context) // a deleted context keeps its old safeguards
	t.ReadOnly, t.Protected = t.ReadOnly || now.ReadOnly, t.Protected || now.Protected
	return &t
}

// inherit applies the safeguards of the context origin to t. The context's credentials apply only if all of t's
// servers belong to it.
func (t *Target) inherit(origin *Target) {
	t.ReadOnly, t.Protected = origin.ReadOnly, origin.Protected
	if t.usesOnlyServers(origin.Servers) {
		t.settings.override(origin.settings.toLayer())
		t.ConnectTimeout, t.SessionTimeout = origin.ConnectTimeout, origin.SessionTimeout
	}
}
