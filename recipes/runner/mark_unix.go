//go:build unix

package runner

import (
	"crypto/rand"
	"os"
	"os/exec"
	"strings"
)

// EnvRun is a variable with a mark that is different for each job. If zooctl runs under another zooctl,
// the value has a mark for each, with "/" between them. Where several jobs run without guards, the
// mark says to which of them an orphan belongs.
const EnvRun = "ZOOCTL_RUN"

// marked returns env with a new mark, and the whole variable.
func marked(env []string) (with []string, variable string) {
	if env == nil {
		env = os.Environ()
	}
	mark := rand.Text()
	variable = EnvRun + "=" + mark
	for _, v := range env {
		if strings.HasPrefix(v, EnvRun+"=") {
			variable = v + "/" + mark
		}
	}
	// Environ keeps the last value of each name. Shells would do that too, but other programs read the first.
	all := exec.Cmd{Env: append(env[:len(env):len(env)], variable)}
	return all.Environ(), variable
}
