package target

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// envSafeguards is the environment variable that passes a context's safeguards to child processes, which know
// only the servers. Each line is "read-only" or "protected", a space, and a connection string.
const envSafeguards = "ZOOCTL_GUARDS"

// SafeguardEnvironment returns the environment variables that apply this invocation's safeguards (--read-only,
// --protected) to a child that uses t. The user's confirmation also covers children, because they cannot
// prompt while a job runs.
func (r *Resolver) SafeguardEnvironment(t *Target) []string {
	if r.ReadOnly {
		return []string{VariableOf("read-only") + "=true"}
	}

	var safeguard string
	switch {
	case t.ReadOnly:
		safeguard = "read-only " + t.String()
	case t.Protected && !r.Confirmed:
		safeguard = "protected " + t.String()
	case !t.Protected:
		return nil
	}

	lines := slices.DeleteFunc(strings.Split(r.Getenv(envSafeguards), "\n"), func(line string) bool {
		return line == "" || line == safeguard || line == "protected "+t.String()
	})
	return []string{envSafeguards + "=" + strings.Join(append(lines, safeguard), "\n")}
}

// inheritSafeguards applies the safeguards of parent processes to t if it shares znodes with their targets. A
// context is exempt because it defines its own safeguards.
func (r *Resolver) inheritSafeguards(t *Target) {
	if t.Context != "" {
		return
	}
	for line := range strings.SplitSeq(r.Getenv(envSafeguards), "\n") {
		safeguard, ensemble, _ := strings.Cut(line, " ")
		if t.overlaps(ensemble) {
			t.ReadOnly = t.ReadOnly || safeguard == "read-only"
			t.Protected = t.Protected || safeguard == "protected"
		}
	}
}

// overlaps reports whether t and the connection string ensemble can reach the same znodes: they share a
// server, and one chroot contains the other.
func (t *Target) overlaps(ensemble string) bool {
	servers, chroot, err := ops.ParseServers(ensemble)
	shared := slices.ContainsFunc(servers, func(s string) bool { return slices.Contains(t.Servers, s) })
	return err == nil && shared && chrootsOverlap(t.Chroot, chroot)
}

func chrootsOverlap(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}
