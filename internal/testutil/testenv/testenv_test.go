package testenv

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyTheOutermostTestBinaryLosesTheUsersSettings(t *testing.T) {
	if os.Getenv("ZOOCTL_TEST_PRINT") != "" {
		fmt.Println(strings.Join(os.Environ(), "\n"))
		return
	}

	settings := []string{"ZOOCTL_CONTEXT=prod", "NO_COLOR=1", "LANG=de_DE.UTF-8", "LC_ALL=fr_FR", "XDG_STATE_HOME=/state", "HOME=" + os.Getenv("HOME")}
	for marker, wantKept := range map[string]bool{isolatedVariable + "=": false, Isolated: true} {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(append(os.Environ(), settings...), marker, "ZOOCTL_TEST_PRINT=1")
		out, err := child.Output()
		require.NoError(t, err, "run the test binary")
		for _, setting := range settings {
			assert.Equal(t, wantKept, strings.Contains(string(out), setting+"\n"), "with %s, the child has %s", marker, setting)
		}
	}
}
