package compat

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/tools/txtar"

	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// scriptRun is one execution of a testscript file from an earlier zooctl release. It implements the custom testscript
// commands and conditions that such files use.
type scriptRun struct {
	*jobRunner
	servers   *servers
	result    *result
	variables map[string]string
	collect   bool
	stdin     string // input for the next command
}

var (
	// These patterns find the "exec", "stdin" and "env" lines of a script. testscript's "exec" cannot be overridden, so
	// the test replaces it with a custom command that records the output.
	execLine  = regexp.MustCompile(`(?m)^((?:\[\S+\] )*(?:! )?)exec (.*(?:[^&\n]))$`)
	stdinLine = regexp.MustCompile(`(?m)^stdin (.*)$`)
	envLine   = regexp.MustCompile(`(?m)^env .*`)
	envName   = regexp.MustCompile(`[ '](\w+)=`)
)

// run runs the whole script, continuing after failed assertions. If the script hangs, run kills its processes.
func (s *scriptRun) run() (log string, passed bool) {
	script := txtar.Parse([]byte(s.Input.Script))
	script.Comment = stdinLine.ReplaceAll(execLine.ReplaceAll(script.Comment, []byte("${1}observe $2")), []byte("keep-stdin $1\n$0"))

	t, ended := &scriptT{}, make(chan struct{})
	params := testscript.Params{
		Files: []string{writeFile(s.t, "/tmp/input.txtar", string(txtar.Format(script)))}, WorkdirRoot: stateDir, ContinueOnError: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"observe": s.exec, "exits": s.exits, "hide": s.hide,
			"keep-stdin": func(ts *testscript.TestScript, _ bool, args []string) { s.stdin = ts.ReadFile(args[0]) },
		},
		Condition: func(name string) (bool, error) {
			return name == "embedded" || name == "netns" && exec.Command("unshare", "-rn", "ip", "link", "add", "type", "veth").Run() == nil, nil
		},
		Setup: func(env *testscript.Env) error {
			env.Setenv("LONG_TIMEOUT", "30s") // the scripts expect it from package scripttest
			for name, value := range s.variables {
				env.Setenv(name, value)
			}
			return nil
		},
	}

	go func() {
		defer close(ended)
		testscript.RunT(t, params)
	}()
	for wait := s.scriptTimeout; ; wait = time.Second {
		select {
		case <-ended:
			return t.log.String(), !t.failed && wait == s.scriptTimeout
		case <-time.After(wait):
			killStarted()
		}
	}
}

func (s *scriptRun) exec(ts *testscript.TestScript, neg bool, args []string) {
	if status := s.observe(ts, args); (status != 0) != neg {
		ts.Fatalf("exit status %d", status)
	}
}

func (s *scriptRun) exits(ts *testscript.TestScript, _ bool, args []string) {
	if status := s.observe(ts, args[1:]); strconv.Itoa(status) != args[0] {
		ts.Fatalf("exit status %d, want %s", status, args[0])
	}
}

// observe runs a command. It records the exit code, the output and the number of ZooKeeper requests in s.result.
func (s *scriptRun) observe(ts *testscript.TestScript, args []string) (status int) {
	var words []string
	for _, arg := range args {
		words = append(words, shellquote.Word(arg))
	}
	command := strings.Join(words, " ")

	text := command + s.textOfFiles(args) // include the shell scripts that the command runs
	races := s.cleansContainers || len(ts.BackgroundCmds()) > 0 || background.MatchString(text)
	if s.collect = s.collect && !startsServers.MatchString(text); s.collect && !races {
		s.saveForBash(ts)
		line := command
		if s.stdin != "" {
			line = "cat " + writeFile(s.t, stateDir+"/stdin", s.stdin) + " | " + command
		}
		s.addProbe(line, false)
	}

	s.stdin = ""
	s.servers.requests.Store(0)
	err := ts.Exec(args[0], args[1:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		status = exit.ExitCode()
	} else if err != nil {
		status = 127
	}

	// This output is later compared between two zooctl releases. Discard it if it can differ from run to run, for
	// example because a background command is running.
	stdout := ts.ReadFile("stdout")
	if s.result.raced = s.result.raced || races; races || unstableOutput.MatchString(text) {
		stdout = ""
	}
	if printsMetrics.MatchString(text) {
		stdout = maskMetrics(stdout)
	}

	s.result.addCommand(command, outcome{
		status: strconv.Itoa(status), stdout: stdout, stderr: ts.ReadFile("stderr"), requests: s.servers.requests.Load(), racy: races || isRacy(text),
	})
	return status
}

// textOfFiles returns the concatenated contents of the shell scripts named in a command line. For "sh -e run.sh", it
// returns the file run.sh from the test's txtar archive.
func (s *scriptRun) textOfFiles(words []string) (text string) {
	for _, file := range txtar.Parse([]byte(s.Input.Script)).Files {
		if strings.HasSuffix(file.Name, "sh") && slices.ContainsFunc(words, func(w string) bool { return strings.Contains(w, file.Name) }) {
			text += "\n" + string(file.Data)
		}
	}
	return text
}

// saveForBash saves the testscript's current environment variables and working directory, so that a command from the
// script can be rerun in bash with the same environment.
func (s *scriptRun) saveForBash(ts *testscript.TestScript) {
	now := map[string]string{"PWD": ts.MkAbs("."), "WORK": ts.Getenv("WORK")}
	for name := range s.variables {
		now[name] = ts.Getenv(name)
	}
	for _, found := range envName.FindAllStringSubmatch(strings.Join(envLine.FindAllString(s.Input.Script, -1), " "), -1) {
		if value := ts.Getenv(found[1]); value != "" {
			now[found[1]] = value
		}
	}
	setVariables(s.t, now)
}

// hide implements the script command "hide", which removes the read permission from znodes. "! hide" restores it.
func (s *scriptRun) hide(ts *testscript.TestScript, neg bool, paths []string) {
	acl := wire.WorldACL()
	if !neg {
		acl[0].Perms &^= wire.PermRead
	}

	_, chroot, err := ops.ParseServers(ts.Getenv("ZOOCTL_SERVERS"))
	ts.Check(err)
	s.servers.asSuper(chroot, func(ctx context.Context, c *ops.Conn) error {
		for _, path := range paths {
			_, setErr := c.SetACL(ctx, path, acl, ops.Any)
			err = errors.Join(err, setErr)
		}
		return nil
	})
	ts.Check(err)
}

// scriptT is a testscript.T that records failures without failing the Go test. A script is allowed to fail when it
// runs with an earlier zooctl release.
type scriptT struct {
	log    strings.Builder
	failed bool
}

func (t *scriptT) Log(args ...any)                    { fmt.Fprintln(&t.log, args...) }
func (t *scriptT) Skip(...any)                        { runtime.Goexit() }
func (t *scriptT) FailNow()                           { t.failed = true; runtime.Goexit() }
func (t *scriptT) Fatal(args ...any)                  { t.Log(args...); t.FailNow() }
func (t *scriptT) Run(_ string, f func(testscript.T)) { f(t) }
func (t *scriptT) Parallel()                          {}
func (t *scriptT) Verbose() bool                      { return false }
