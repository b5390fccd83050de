package eventually

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// The "eventually" script reruns a command until the command succeeds. The script must give up when its timeout
// expires, or when the process given with its -p flag exits.
func TestEventuallyRetriesCommandUntilItSucceeds(t *testing.T) {
	testkind.Unix(t, "sh")
	for _, tt := range []struct {
		name   string
		args   []string
		code   int
		output string
	}{
		{"arguments are not evaluated", []string{"echo", "$a *"}, 0, "$a *\n"},
		{"shell code is repeated", []string{"echo >>runs; test $(wc -l <runs) -eq 3"}, 0, ""},
		{"timeout", []string{"test", "-e", "x"}, 1, "eventually: timed out after 0s while waiting for: test -e x\n"},
		{"process has exited", []string{"-p", "999999999", "false"}, 1, "eventually: process 999999999 exited while waiting for: false\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cmd := exec.Command("sh", append([]string{"-c", withTimeout(0), "eventually"}, tt.args...)...)
			cmd.Dir = t.TempDir()
			out, err := cmd.CombinedOutput()
			assert.Equal(t, tt.code, cmd.ProcessState.ExitCode(), "exit code of eventually %q (%v)", tt.args, err)
			assert.Equal(t, tt.output, string(out), "output of eventually %q", tt.args)
		})
	}
}
