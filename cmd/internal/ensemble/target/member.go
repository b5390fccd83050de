package target

import (
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// PinAsMember is like [Resolver.Pin] for a shell that switches to e. It prevents a user from accidentally
// bypassing a read-only or protected context by connecting to one of its servers by address.
//
// The snapshot inherits the safeguards of every context that the shell has used, if the context shares a server
// with e and their chroots overlap. origin is the value that [Resolver.Origin] will return.
func (r *Resolver) PinAsMember(e Ensemble) (pinned *PinnedEnsemble, origin *Target) {
	pinned = r.Pin(e)
	servers, chroot, err := ops.ParseServers(e.Servers)
	if err != nil {
		return pinned, nil
	}

	for _, used := range slices.Backward(pinned.usedContexts) {
		replaced := slices.ContainsFunc(pinned.origins, func(t *Target) bool { return t.Context == used.Context })
		if !replaced && chrootsOverlap(chroot, used.Chroot) && shareServer(servers, used.Servers) {
			pinned.origins = append(pinned.origins, used)
		}
	}
	return pinned, r.strictest(pinned.origins)
}

// Origin returns the context from which e inherits its read-only and protected settings, or nil if there is
// none. See [Resolver.PinAsMember].
func (r *Resolver) Origin(e Ensemble) *Target {
	if r.Pinned == nil || r.Pinned.Ensemble != e {
		return nil
	}
	return r.strictest(r.Pinned.origins)
}

// strictest returns the first read-only context, or else the first protected one, or else the first one.
func (r *Resolver) strictest(contexts []*Target) (best *Target) {
	for _, t := range contexts {
		t = r.withNewSafeguards(*t)
		switch {
		case t.ReadOnly:
			return t
		case best == nil, t.Protected && !best.Protected:
			best = t
		}
	}
	return best
}

// withNewSafeguards adds the safeguards that a context has gained since t was resolved.
func (r *Resolver) withNewSafeguards(t Target) *Target {
	now, _ := r.dirs().Context(t.Context) // a deleted context keeps its old safeguards
	t.ReadOnly, t.Protected = t.ReadOnly || now.ReadOnly, t.Protected || now.Protected
	return &t
}

// inheritSettings gives t the credentials and timeouts of the first context in origins that lists all of t's servers.
func (t *Target) inheritSettings(origins []*Target) {
	for _, origin := range origins {
		if t.usesOnlyServers(origin.Servers) {
			t.settings.override(origin.settings.toLayer())
			t.ConnectTimeout, t.SessionTimeout = origin.ConnectTimeout, origin.SessionTimeout
			return
		}
	}
}
