//go:build unix

package runner

import (
	"crypto/rand"
	"os"
	"os/exec"
	"strings"
)

// envRun is an environment variable that holds a unique marker for each job. Nested zooctl processes append
// their markers, separated by "/". When several jobs run without watchdogs, the marker identifies the job to
// which an orphaned process belongs.
const envRun = "ZOOCTL_RUN"

// withJobMarker returns env with a new marker in envRun, and that variable as NAME=VALUE.
func withJobMarker(env []string) (with []string, variable string) {
	if env == nil {
		env = os.Environ()
	}

	mark := rand.Text()
	variable = envRun + "=" + mark
	for _, v := range env {
		if strings.HasPrefix(v, envRun+"=") {
			variable = v + "/" + mark
		}
	}

	// Environ keeps the last value of each name. Shells would do that too, but other programs read the first.
	all := exec.Cmd{Env: append(env[:len(env):len(env)], variable)}
	return all.Environ(), variable
}
