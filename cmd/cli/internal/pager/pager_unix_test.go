//go:build linux || darwin

package pager

import (
	"os"
	"os/exec"
	"testing"
)

func TestPagerReadsUTF8InTheCLocale(t *testing.T) {
	env := map[string]string{"PAGER": "printenv LESSCHARSET"}
	cmd := exec.Command("sh", "-c", Command(func(name string) string { return env[name] }))
	cmd.Env = []string{"LC_ALL=C", "PATH=" + os.Getenv("PATH")}
	if out, err := cmd.Output(); string(out) != "utf-8\n" || err != nil {
		t.Errorf("the pager's character set is %q, %v", out, err)
	}
}
