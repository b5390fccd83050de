package runner_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/ptytest"
)

// reportForeground is a job that prints whether it has the terminal.
const reportForeground = `set -- $(cat /proc/$$/stat); if [ $5 = $8 ]; then echo job in foreground; else echo job in background; fi; exec sleep 60`

// A caller that reads the terminal while the job has it would be suspended. The job therefore starts in the foreground
// only if the caller can do nothing but wait.
func TestJobStartsInForegroundOnlyIfCallerWaits(t *testing.T) {
	for name, c := range map[string]struct{ caller, want string }{
		"waits":                   {`"$0" "$@"; exit`, "job in foreground"},
		"reads":                   {`"$0" "$@" < /dev/tty & read line`, "job in background"},
		"waits for another child": {`sleep 60 & other=$!; "$0" "$@" < /dev/tty & wait $other`, "job in background"},
		"reads behind a wrapper":  {`sh -c '"$0" "$@"; exit' "$0" "$@" < /dev/tty & read line`, "job in background"},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := runnerProcess(t, reportForeground)
			cmd.Path = "/bin/sh"
			cmd.Args = append([]string{"sh", "-c", c.caller}, cmd.Args...)
			w := ptytest.Start(t, cmd)

			w.Until("the job's report", func() bool { return strings.Contains(w.Seen(), "ground") })
			assert.Contains(t, w.Seen(), c.want, "terminal output")
		})
	}
}
