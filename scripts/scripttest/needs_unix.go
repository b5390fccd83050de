package scripttest

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// unixOnly matches script lines that cannot work on Windows. They use programs other than zooctl, jobs,
// signals, symbolic links, file modes or devices.
var unixOnly = lazyregexp.New(`(?m)^(?:\[\S+\] )*(?:! )?(?:(?:exec|exits \d+) (?:[^z]|zsh)|(?:exec|exits \d+) zooctl.* (?:-- |--pid|\| |/dev/)|kill\b|symlink |chmod |follow )`)

// skipIfUnixIsNeeded skips the current script on Windows if it matches unixOnly.
func skipIfUnixIsNeeded(env *testscript.Env, files []string) {
	if runtime.GOOS != "windows" {
		return
	}
	for _, file := range files {
		if "script-"+strings.TrimSuffix(filepath.Base(file), ".txtar") != filepath.Base(env.WorkDir) {
			continue
		}
		text, _ := os.ReadFile(file) // testscript reports unreadable files
		if found := unixOnly().Find(text); found != nil {
			env.T().Skip("needs Unix: " + string(found) + "…")
		}
	}
}
