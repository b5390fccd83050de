package localcluster

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/reexec"
)

const (
	roleSupervisor = "supervisor"
	roleServer     = "server"
)

var (
	_ = reexec.Register(roleSupervisor, supervisorMain)
	_ = reexec.Register(roleServer, serverMain)
)

// Child must be the first call in main and in TestMain, because supervisors and servers are started by
// re-executing the program. If ok is true, the process has run in such a role and must exit with code.
func Child() (code int, ok bool) { return reexec.Child() }

// reexecAs returns a command that re-executes this program as a supervisor or a server, depending on role.
// The process appears in ps as "zooctl " followed by title.
func reexecAs(role, title string) (*exec.Cmd, error) {
	return reexec.Command(role, "zooctl "+title, filterEnv(os.Environ()))
}

// inheritedEnvVars lists the environment variables that a supervisor and its servers need to locate files and
// Java and to configure the Go and Java runtimes. A name that ends in _ is a prefix. Other variables are
// withheld, because they may contain passwords and servers outlive the command that starts them.
var inheritedEnvVars = strings.Fields(`PATH HOME USER LOGNAME USERNAME TMPDIR TZ LANG LC_ XDG_STATE_HOME
	SYSTEMROOT SYSTEMDRIVE PATHEXT TEMP TMP LOCALAPPDATA USERPROFILE
	JAVA_HOME ZOOKEEPER_HOME JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS ASDF_ JENV_ SDKMAN_ LD_ DYLD_
	GODEBUG GOGC GOMAXPROCS GOMEMLIMIT GOTRACEBACK GORACE GOCOVERDIR`)

// filterEnv returns the entries of env that inheritedEnvVars allows.
func filterEnv(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		if runtime.GOOS == "windows" { // names are case-insensitive, and PATH is spelled Path
			name = strings.ToUpper(name)
		}
		return !slices.ContainsFunc(inheritedEnvVars, func(known string) bool {
			return name == known || (strings.HasSuffix(known, "_") && strings.HasPrefix(name, known))
		})
	})
}
