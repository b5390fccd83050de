package target

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// envGuards passes the guards of contexts to child processes, which know only the servers. Each line has
// "read-only" or "protected", a blank, and the servers.
const envGuards = "ZOOCTL_GUARDS"

// GuardEnvironment returns the variables that make the guards of the line hold in a child that works on t. The
// user's yes to the line covers its children: they cannot ask while a job runs.
func (r *Resolver) GuardEnvironment(t *Target) []string {
	if r.ReadOnly {
		return []string{VariableOf("read-only") + "=true"}
	}
	var guard string
	switch {
	case t.ReadOnly:
		guard = "read-only " + t.String()
	case t.Protected && !r.Confirmed:
		guard = "protected " + t.String()
	case !t.Protected:
		return nil
	}
	lines := slices.DeleteFunc(strings.Split(r.Getenv(envGuards), "\n"), func(line string) bool {
		return line == "" || line == guard || line == "protected "+t.String()
	})
	return []string{envGuards + "=" + strings.Join(append(lines, guard), "\n")}
}

// inheritGuards applies the guards of parent processes to a target that shares znodes with theirs. A context
// has guards of its own.
func (r *Resolver) inheritGuards(t *Target) {
	if t.Context != "" {
		return
	}
	for line := range strings.SplitSeq(r.Getenv(envGuards), "\n") {
		guard, ensemble, _ := strings.Cut(line, " ")
		if t.overlaps(ensemble) {
			t.ReadOnly = t.ReadOnly || guard == "read-only"
			t.Protected = t.Protected || guard == "protected"
		}
	}
}

func (t *Target) overlaps(ensemble string) bool {
	servers, chroot, err := ops.ParseServers(ensemble)
	shared := slices.ContainsFunc(servers, func(s string) bool { return slices.Contains(t.Servers, s) })
	nested := strings.HasPrefix(t.Chroot+"/", chroot+"/") || strings.HasPrefix(chroot+"/", t.Chroot+"/")
	return err == nil && shared && nested
}
