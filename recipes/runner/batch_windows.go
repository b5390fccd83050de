package runner

import (
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"
)

// envPercent names an environment variable whose value is "%". A cmd.exe command line cannot escape that
// character, so arguments refer to this variable instead. cmd.exe does not expand the result again.
const envPercent = "ZOOCTL_PERCENT"

// quoteForCmd sets the raw command line if cmd.exe will parse it, because its quoting rules differ from Go's.
// The arguments of a batch file, such as mvn.cmd, are escaped. The command after 'cmd /d /s /c' is passed
// unchanged.
func quoteForCmd(cmd *exec.Cmd) error {
	// Windows ignores trailing dots and spaces.
	name := strings.ToLower(strings.TrimRight(filepath.Base(cmd.Path), ". "))
	if name == "cmd.exe" && len(cmd.Args) == 5 && slices.Equal(cmd.Args[1:4], []string{"/d", "/s", "/c"}) {
		cmd.SysProcAttr.CmdLine = syscall.EscapeArg(cmd.Path) + ` /d /s /c "` + cmd.Args[4] + `"`
		return nil
	}
	if ext := filepath.Ext(name); ext != ".cmd" && ext != ".bat" {
		return nil
	}

	// Keep any leading .\ in the path, or cmd.exe may search the PATH.
	words := append([]string{filepath.FromSlash(cmd.Path)}, cmd.Args[1:]...)
	for i, word := range words {
		if strings.ContainsAny(word, "\r\n") {
			return errors.New("an argument to a batch file cannot contain a line break")
		}
		words[i] = quoteBatchArg(word)
	}

	system, err := windows.GetSystemDirectory()
	if err != nil {
		return err
	}
	cmd.Path, cmd.Env = filepath.Join(system, "cmd.exe"), append(cmd.Environ(), envPercent+"=%")
	cmd.SysProcAttr.CmdLine = `cmd.exe /d /v:off /s /c "` + strings.Join(words, " ") + `"`
	return nil
}

// quoteBatchArg quotes an argument both for a batch file and for any program to which the batch file passes it.
func quoteBatchArg(word string) string {
	if word != "" && !strings.ContainsAny(word, " \t\"%&|<>()^!,;=") {
		return word
	}

	var b strings.Builder
	b.WriteByte('"')
	backslashes := 0
	for _, r := range word {
		switch r {
		case '"':
			b.WriteString(strings.Repeat(`\`, backslashes) + `""`)
		case '%':
			b.WriteString("%" + envPercent + "%")
		default:
			b.WriteRune(r)
		}
		backslashes++
		if r != '\\' {
			backslashes = 0
		}
	}
	return b.String() + strings.Repeat(`\`, backslashes) + `"`
}
