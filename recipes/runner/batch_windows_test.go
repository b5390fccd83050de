package runner

import (
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBatchFileArgumentsAreEscaped(t *testing.T) {
	for word, want := range map[string]string{
		`verify`: `verify`, ``: `""`, `a&b`: `"a&b"`, `a\"b`: `"a\\""b"`, `a b\`: `"a b\\"`,
		`%PATH%`: `"%ZOOCTL_PERCENT%PATH%ZOOCTL_PERCENT%"`,
	} {
		if got := quoteBatchArg(word); got != want {
			t.Errorf("quoteBatchArg(%q) = %v, want %v", word, got, want)
		}
	}
}

// The arguments of a batch file must be quoted for cmd.exe even if its path has a forward slash or a trailing dot.
func TestBatchFileIsRecognizedIfPathHasForwardSlashOrTrailingDot(t *testing.T) {
	for path, want := range map[string]string{`./a.cmd`: `".\a.cmd "x&y""`, `b\A.BAT.`: `"b\A.BAT. "x&y""`} {
		cmd := &exec.Cmd{Path: path, Args: []string{path, "x&y"}, SysProcAttr: &syscall.SysProcAttr{}}
		assert.NoError(t, quoteForCmd(cmd), "quoteForCmd(%q)", path)
		assert.True(t, strings.HasSuffix(cmd.SysProcAttr.CmdLine, want), "command line %q must end with %q", cmd.SysProcAttr.CmdLine, want)
	}
}
