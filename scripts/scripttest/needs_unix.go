package scripttest

import (
	"runtime"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// unixOnly matches script lines that cannot work on Windows. They use programs other than zooctl, jobs,
// signals, symbolic links, file modes or devices.
var unixOnly = lazyregexp.New(`(?m)^(?:\[\S+\] )*(?:! )?(?:(?:exec|exits \d+) (?:[^z]|zsh)|(?:exec|exits \d+) zooctl.* (?:-- |--pid|\| |/dev/)|kill\b|symlink |chmod |follow )`)

// skipIfUnixIsNeeded skips the current script on Windows if it matches unixOnly.
func skipIfUnixIsNeeded(env *testscript.Env, script []byte) {
	if runtime.GOOS != "windows" {
		return
	}
	if found := unixOnly().Find(script); found != nil {
		env.T().Skip("needs Unix: " + string(found) + "…")
	}
}
