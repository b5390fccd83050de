package platforms

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPlatform_BatchFileReceivesArgumentsUnchanged(t *testing.T) {
	u := newUser(t, 0)
	u.write("my mvn.cmd", "@echo off\r\n\""+self+"\" as echo %*\r\nexit /b %errorlevel%\r\n")
	args := []string{"verify", "-Dname=a b", "a&b", "x|y", "", `C:\a dir\`} // no argument contains %, because Wine would expand it a second time
	want, _ := json.Marshal(args)
	u.assertContains(u.run(7, "", append([]string{"cluster", "run", "-n", "1", "--", `.\my mvn`}, args...)...), string(want))
}

func TestPlatform_CommandsUnsupportedOnWindowsFailAndSuggestWSL(t *testing.T) {
	u := newUser(t, 1)
	for _, line := range []string{"lock run /l", "semaphore run /s --permits 1", "elect run /e", "queue work /q", "pool worker /p", "group join /g", "barrier run /b -n 1"} {
		u.assertContains(u.run(69, "", append(strings.Fields(line), "--", self, "as", "echo")...), "WSL")
	}
	u.run(0, "", "create", "/a", "one")
	u.run(0, "", "update", "/a", "--", self, "as", "upper") // update holds no lease, so it works on Windows
	u.assertContains(u.run(0, "", "get", "/a"), "ONE")
}

// TestPlatform_ErrorExplainsThatGitBashRewroteTheZnodePath checks the messages for znode paths that Git Bash has
// converted to Windows paths.
func TestPlatform_ErrorExplainsThatGitBashRewroteTheZnodePath(t *testing.T) {
	u := newUser(t, 1)
	u.run(0, "", "create", "/a", "kept")
	u.write("value", "of a file")

	root := filepath.ToSlash(u.home)
	inGitBash := func(status int, want string, args ...string) {
		t.Helper()
		c := u.command(args...)
		c.Env = append(c.Env, "MSYSTEM=MINGW64", "MSYS_NO_PATHCONV=", "HOME=", "EXEPATH="+u.home+`\bin`)
		out, err := c.CombinedOutput()
		assert.Equal(t, status, c.ProcessState.ExitCode(), "exit code of %q (%v): %s", args, err, out)
		assert.Contains(t, string(out), want, "output of %q", args)
	}

	inGitBash(64, "MSYS_NO_PATHCONV=1", "create", "-p", root+"/app")
	inGitBash(64, "has rewritten", "cp", "a", root+"/copy")
	inGitBash(64, "has rewritten", "set", "/a", root+"/data")
	inGitBash(64, "has rewritten", "export", "a", "--ignore", root+"/a/locks")

	inGitBash(0, "kept", "get", "a")
	inGitBash(0, "may have rewritten", "set", "/a", root+"/value")
	inGitBash(0, "", "set", "/a", "--file", root+"/value")
	u.assertContains(u.run(0, "", "get", "/a"), "of a file")
}

// "zooctl find" passes each znode path to a program. cmd.exe must not interpret an "&" in the path.
func TestPlatform_FindCommandPreventsShellInjection(t *testing.T) {
	u := newUser(t, 1)
	u.run(0, "", "create", "/a&ver")
	u.assertContains(u.run(64, "", "find", "/a&ver", "--", "cmd", "/c", "echo", "{}"), "execute")
	u.write("each.cmd", "@echo off\r\n\""+self+"\" as echo %*\r\nexit /b %errorlevel%\r\n")
	u.assertContains(u.run(7, "", "find", "/a&ver", "--", "./each.cmd", "{}"), `["/a\u0026ver"]`)
}
