package scripttest

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// unixOnly matches what a script cannot do on Windows: another program than zooctl, a job, a signal, a symbolic
// link, a mode or a device.
var unixOnly = lazyregexp.New(`(?m)^(?:\[\S+\] )*(?:! )?(?:(?:exec|exits \d+) (?:[^z]|zsh)|(?:exec|exits \d+) zooctl.* (?:-- |--pid|\| |/dev/)|kill\b|symlink |chmod |follow )`)

// skipIfUnixIsNeeded skips such a script on Windows.
func skipIfUnixIsNeeded(env *testscript.Env, files []string) {
	if runtime.GOOS != "windows" {
		return
	}
	for _, file := range files {
		if "script-"+strings.TrimSuffix(filepath.Base(file), ".txtar") != filepath.Base(env.WorkDir) {
			continue
		}
		text, _ := os.ReadFile(file) // testscript reports that
		if found := unixOnly().Find(text); found != nil {
			env.T().Skip("needs Unix: " + string(found) + "…")
		}
	}
}
