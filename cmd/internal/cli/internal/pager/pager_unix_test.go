//go:build linux || darwin

package pager

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestPagerIsStartedWithUTF8CharsetEvenInCLocale(t *testing.T) {
	env := map[string]string{"PAGER": "printenv LESSCHARSET"}
	cmd := exec.Command("sh", "-c", Command(func(name string) string { return env[name] }))
	cmd.Env = []string{"LC_ALL=C", "PATH=" + os.Getenv("PATH")}
	assert.Equal(t, "utf-8\n", string(must.Get(cmd.Output())(t)), "LESSCHARSET in the pager's environment")
}
