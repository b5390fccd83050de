package runner

import (
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

func TestWordsForABatchFileStayText(t *testing.T) {
	for word, want := range map[string]string{
		`verify`: `verify`, ``: `""`, `a&b`: `"a&b"`, `a\"b`: `"a\\""b"`, `a b\`: `"a b\\"`,
		`%PATH%`: `"%ZOOCTL_PERCENT%PATH%ZOOCTL_PERCENT%"`,
	} {
		if got := quoteBatchArg(word); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}

func TestWordsForABatchFileAreQuotedHoweverItIsNamed(t *testing.T) {
	for path, want := range map[string]string{`./a.cmd`: `".\a.cmd "x&y""`, `b\A.BAT.`: `"b\A.BAT. "x&y""`} {
		cmd := &exec.Cmd{Path: path, Args: []string{path, "x&y"}, SysProcAttr: &syscall.SysProcAttr{}}
		if err := quoteForCmd(cmd); err != nil || !strings.HasSuffix(cmd.SysProcAttr.CmdLine, want) {
			t.Errorf("%s: %s, %v", path, cmd.SysProcAttr.CmdLine, err)
		}
	}
}
