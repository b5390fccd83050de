package cli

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
func (a *App) GuardEnvironment(t *Target) []string {
	if a.readOnly {
		return []string{variableOf("read-only") + "=true"}
	}
	var guard string
	switch {
	case t.readOnly:
		guard = "read-only " + t.String()
	case t.protected && !a.Yes && !a.Line.confirmed:
		guard = "protected " + t.String()
	case !t.protected:
		return nil
	}
	lines := slices.DeleteFunc(strings.Split(a.Shell.Getenv(envGuards), "\n"), func(line string) bool {
		return line == "" || line == guard || line == "protected "+t.String()
	})
	return []string{envGuards + "=" + strings.Join(append(lines, guard), "\n")}
}

// inheritGuards applies the guards of parent processes to a target that shares znodes with theirs. A context
// has guards of its own.
func (a *App) inheritGuards(t *Target) {
	if strings.HasPrefix(t.name, "context ") {
		return
	}
	for line := range strings.SplitSeq(a.Shell.Getenv(envGuards), "\n") {
		guard, ensemble, _ := strings.Cut(line, " ")
		if t.overlaps(ensemble) {
			t.readOnly = t.readOnly || guard == "read-only"
			t.protected = t.protected || guard == "protected"
		}
	}
}

func (t *Target) overlaps(ensemble string) bool {
	servers, chroot, err := ops.ParseServers(ensemble)
	shared := slices.ContainsFunc(servers, func(s string) bool { return slices.Contains(t.servers, s) })
	nested := strings.HasPrefix(t.chroot+"/", chroot+"/") || strings.HasPrefix(chroot+"/", t.chroot+"/")
	return err == nil && shared && nested
}
