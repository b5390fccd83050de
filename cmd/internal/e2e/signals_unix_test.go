//go:build linux || darwin

package e2e_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// signalMoment is the point at which a command receives its signal.
type signalMoment int

const (
	whileConnecting     signalMoment = iota // the server has accepted a connection, but never answers
	afterRequest                            // the command has sent its first request
	afterDroppedRequest                     // like afterRequest, but requests are dropped once the file "started" exists
	duringJob                               // "sh job" runs, and exits with code 0 on a signal
	duringItem                              // "sh job" runs, and exits once its worker has announced the shutdown
)

const signalJob = `trap 'exit 0' INT TERM HUP; : > started; until [ -e finish ]; do sleep 0.1; done; : > finished; exit ${1:-0}`

// signalCase is a group of command lines that react to a signal in the same way. No line may create /next.
type signalCase struct {
	at       signalMoment
	given    string // see faultCase
	before   string // shell code that runs before the command line
	succeeds bool   // whether the exit code is 0 instead of 128 plus the signal number
	warning  string // text that stderr must contain
	lines    []string
}

const givenOneItem = "zooctl queue push /q a; " + givenTask

// signalCases needs no entry for a command that is interrupted while it connects, and for which derivedLine works.
var signalCases = []signalCase{
	{at: whileConnecting, lines: []string{
		"set /t v", "rm -rf /t", "txn <<E\ncreate /n\nE", "import conf /n", "apply conf /n", "plan conf /t",
		"acl add /t ip:127.0.0.1:r", "acl rm /t ip:127.0.0.1", "quota set /t --znodes 5",
		"lock run /l -- true", "lock hold /l --pid $PPID", "lock break /l -y", "semaphore take /s --id a", "semaphore give /s --id a",
		"queue push /q a", "queue clear /q -y", "pool submit /p a", "pool cancel /p a",
		"doctor", "health", "health -w 1h", "top -n 100", "admin ruok", "sessions kill 0x1 -y",
		"reconfig add 'server.2=127.0.0.1:1:2;3' -y", "reconfig rm 1 -y",
	}},
	{at: whileConnecting, warning: "work may remain", lines: []string{
		"queue work /q --until-empty -- true", "pool worker /p --until-empty -- true",
	}},
	{at: whileConnecting, before: "zooctl context add c -z $ZOOCTL_SERVERS", lines: []string{"context check c"}},
	{at: whileConnecting, before: "export ZOOCTL_LOCK_PATH=/l ZOOCTL_LOCK_NODE=/l/lock-0000000000", lines: []string{"lock check", "lock contended"}},
	{at: afterDroppedRequest, before: "zooctl rm -r /t; : > started", lines: []string{"undo -y"}},
	{at: afterRequest, given: "seq -f 'create /t/%g v' 60 | zooctl txn", lines: []string{
		"ls -R /t --rate 1", "tree /t --rate 1", "du /t --rate 1", "grep v /t --rate 1", "find /t --delete -y --rate 1",
		"export /t --rate 1", "cp /t /u --rate 1", "mv /t /u -y --rate 1", "diff /t conf --rate 1",
		"mirror /t copy --once --rate 1", "acl set -r /t world:anyone:cdra -y --rate 1",
	}},
	{at: afterRequest, given: givenTask, lines: []string{
		"wait /n", "watch /n --count 1", "watch /n --for 1h", "barrier wait /t", "barrier enter /b -n 2", "latch wait /n",
		"group wait /g -n 1", "queue pop /q -w 1h", "pool wait /p", "bench /t --connections 1 --znodes 1 --rate 10 --duration 1h",
		"shell -c 'wait /n ; create /next'", "shell -c 'repeat 100000000 0 exists /t'",
	}},
	{at: duringJob, warning: "not recorded as done", lines: []string{"lock run /l --once -- sh job", "lock run /l --once-per 1d --quiet -- sh job"}},
	{at: duringJob, lines: []string{
		"update /t -- sh job", "shell -c 'lock run /l -- sh job ; create /next'",
		"find /t -- sh job", "watch /t --initial --count 2 -- sh job", "cluster run --sweep -- sh job",
		"shell -c 'find /t -- sh job || create /next'",
		"shell -c 'repeat 2 0 lock run /l -- sh job'", "shell <<E\n!exec sh job\n\ncreate /next\nE",
		"shell -c 'source /dev/stdin' <<E\n!exec sh job\ncreate /next\nE",
	}},
	{at: duringJob, before: "mkfifo open; exec 3<> open; echo 'lock run /l -- sh job' >&3", lines: []string{"shell < open"}},
	{at: duringItem, given: givenOneItem + "; zooctl queue push /q b; zooctl pool submit /p b", lines: []string{
		"queue work /q --until-empty -- sh job", "pool worker /p --until-empty -- sh job",
		"shell -c 'queue work /q -- sh job && create /next'",
	}},
	{at: duringItem, given: givenOneItem, lines: []string{"queue work /q --until-empty --halt -- sh job 65"}},

	// Wrappers return their job's exit code, services have no goal, and a batch is done after its last item.
	{at: duringJob, succeeds: true, lines: []string{
		"lock run /l -- sh job", "semaphore run /s --permits 1 -- sh job", "elect run /e -- sh job", "barrier run /b -n 1 -- sh job",
		"group join /g -- sh job", "proxy -- sh job", "shell -c 'lock run /l -- sh job || create /next'",
		"shell <<E\nlock run /l -- sh job\n\n# comment\nE",
	}},
	{at: whileConnecting, succeeds: true, lines: []string{"queue work /q -- true", "pool worker /p -- true"}},
	{at: duringItem, given: givenQueue, succeeds: true, lines: []string{"queue work /q -- sh job", "shell -c 'queue work /q -- sh job'"}},
	{at: duringItem, given: givenOneItem, succeeds: true, lines: []string{
		"queue work /q --until-empty -- sh job", "pool worker /p --until-empty -- sh job",
	}},
}

// endlessCommands have no goal that a signal could interrupt, so signalCases omits them.
var endlessCommands = []string{"browse", "elect watch", "group watch", "pool shard"}

// derivedSignalCase returns a case for the commands that open a session and have no entry in signalCases. It also
// returns the names of the commands for which it cannot derive a command line.
func derivedSignalCase() (derived signalCase, missing []string) {
	var listed []string
	for _, c := range signalCases {
		listed = append(listed, c.lines...)
	}

	derived.at = whileConnecting
	for _, c := range allCommands() {
		opensSession := !c.Hidden && spec.Of(c).Access >= spec.AccessRead && !spec.Has(c, spec.ShellOnly)
		isListed := slices.ContainsFunc(listed, func(line string) bool { return invokes(line, c) })
		if !opensSession || isListed || slices.Contains(endlessCommands, cli.CommandName(c)) {
			continue
		}

		if line, ok := derivedLine(c, "/t"); ok {
			derived.lines = append(derived.lines, line)
		} else {
			missing = append(missing, cli.CommandName(c))
		}
	}
	return derived, missing
}

func TestEveryCommandIsListedInSignalCases(t *testing.T) {
	t.Parallel()

	_, missing := derivedSignalCase()
	for _, name := range missing {
		t.Errorf("%s opens a session: add it to signalCases in cmd/internal/e2e/signals_unix_test.go", name)
	}

	var names []string
	for _, c := range allCommands() {
		names = append(names, cli.CommandName(c))
	}
	assert.Subset(t, names, endlessCommands, "commands that endlessCommands names")
}

// handleSignalsInChildren keeps children from inheriting signals that the test run ignores, as it does under nohup.
func handleSignalsInChildren(t *testing.T) {
	for _, s := range []os.Signal{syscall.SIGINT, syscall.SIGHUP} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)

			// After signal.Stop, the signal would be ignored again, but signal.Ignored would not report that.
			t.Cleanup(func() { signal.Ignore(s) })
		}
	}
}

func TestInterruptedCommandDoesNotReportSuccess(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	handleSignalsInChildren(t)

	derived, _ := derivedSignalCase()
	fixture := newFaultFixture(t)

	var runs errgroup.Group
	runs.SetLimit(12) // the commands spend most of their time waiting
	for _, c := range append(slices.Clone(signalCases), derived) {
		for _, line := range c.lines {
			for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
				runs.Go(func() error {
					t.Run(fmt.Sprint(strings.ReplaceAll(line, "/", ""), " ", sig), func(t *testing.T) { c.run(t, fixture, line, sig) })
					return nil
				})
			}
		}
	}

	_ = runs.Wait() // the subtests report their own failures
}

// This is the fast tier's sample of signalCases. In these cases nothing fails, so a false success is most likely.
func TestSIGTERMIsReportedEvenIfJobExitsCleanly(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newFaultFixture(t)
	for _, c := range signalCases {
		if c.succeeds || (c.at != duringJob && c.at != duringItem && c.warning == "") {
			continue
		}
		for _, line := range c.lines[:min(2, len(c.lines))] {
			t.Run(strings.ReplaceAll(line, "/", ""), func(t *testing.T) { c.run(t, fixture, line, syscall.SIGTERM) })
		}
	}
}

func (c signalCase) run(t *testing.T, fx *faultFixture, line string, sig syscall.Signal) {
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	root, home := fx.newTree(t, c.given), t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, "job"), signalJob)
	cmdtest.WriteFile(t, filepath.Join(home, "conf", "a"), "v")
	stderr := must.Get(os.Create(filepath.Join(home, "stderr")))(t)
	defer stderr.Close()
	messages := func() string { return string(must.Get(os.ReadFile(stderr.Name()))(t)) }

	server, isReady := fx.conn.Server(), cmdtest.FileExists(filepath.Join(home, "started"))
	switch c.at {
	case whileConnecting:
		server, isReady = listenWithoutAnswering(t)
	case afterRequest:
		proxy := faultproxy.New(t, server, faultproxy.Rules{})
		server, isReady = proxy.Addr, func() bool { return proxy.Requests.Load() > 0 }
	case afterDroppedRequest:
		var dropped atomic.Bool
		hasStarted := isReady
		proxy := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op != wire.OpCloseSession && hasStarted() {
				dropped.Store(true)
			}
			return faultproxy.Fate{Drop: dropped.Load()}
		}})
		server, isReady = proxy.Addr, dropped.Load
	}

	p := zooctlOrScript(ctx, home, server+root, c.before+"\n"+`exec "$0" `+line)
	p.Stderr, p.SysProcAttr = stderr, &syscall.SysProcAttr{Setsid: true}
	require.NoError(t, p.Start())
	exited := make(chan struct{})
	go func() { // exits with the process
		_ = p.Wait() // the exit code is checked below
		close(exited)
	}()

	testwait.Until(t, "the command is ready for the signal", func() bool { return isReady() || await.IsClosed(exited) })
	require.NoError(t, p.Process.Signal(sig),
		"signalling the command; if it needs other arguments, list it in cmd/internal/e2e/signals_unix_test.go; stderr: %s", messages())
	if c.at == duringItem {
		testwait.Until(t, "the worker announces its shutdown", func() bool { return strings.Contains(messages(), "shutting down") })
		cmdtest.WriteFile(t, filepath.Join(home, "finish"), "")
	}

	<-exited
	require.NoError(t, ctx.Err(), "waiting for the command to exit")

	want := 128 + int(sig)
	if c.succeeds {
		want = 0
		assert.NotRegexp(t, "work may remain|not recorded", messages(), "stderr")
	}
	assert.Contains(t, messages(), c.warning, "stderr")
	assert.Equal(t, want, ptytest.Status(p.ProcessState),
		"exit code; if the command needs other arguments, list it in cmd/internal/e2e/signals_unix_test.go; stderr: %s", messages())
	if !c.succeeds && (sig == syscall.SIGINT || c.at == duringItem) { // bash continues its script after a normal exit
		assert.False(t, p.ProcessState.Exited(), "got %v, want termination by the signal", p.ProcessState)
	}

	assert.Equal(t, c.at == duringItem, cmdtest.FileExists(filepath.Join(home, "finished"))(), "the job ran to its end")
	_, err := fx.conn.Stat(ctx, root+"/next")
	assert.ErrorIs(t, err, ops.ErrNoNode, "reading the znode that the next command would create")
}

// listenWithoutAnswering returns the address of a server that never answers, and a function that accepts a
// pending connection and reports whether there was one.
func listenWithoutAnswering(t *testing.T) (addr string, accept func() bool) {
	l := must.Get(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String(), func() bool {
		require.NoError(t, l.SetDeadline(time.Now().Add(50*time.Millisecond)))
		conn, err := l.Accept()
		if err == nil {
			t.Cleanup(func() { _ = conn.Close() })
		}
		return err == nil
	}
}

func TestShellScriptContinuesAfterItsJobReloads(t *testing.T) {
	testkind.Slow(t)
	handleSignalsInChildren(t)

	job := `trap "sleep 2; exit 0" HUP; echo started; while :; do sleep 0.1; done` // a reload is a SIGHUP that the job survives for a second
	p := cmdtest.Start(t, clustertest.Start(t, 1), "shell", "-c", "lock run /l -- sh -c '"+job+"' && create /next")
	testwait.Until(t, "the job has started", func() bool { return strings.Contains(p.OutputSoFar(), "started") })

	p.Signal(syscall.SIGHUP)
	p.ExpectExit(0)
	assert.Contains(t, p.OutputSoFar(), "/next", "output of the script")
}

// The job has the terminal, so it is the only process that receives the key's signal.
func TestCtrlCInAJobStopsTheShellScriptAndItsCaller(t *testing.T) {
	testkind.Slow(t)

	servers := clustertest.Start(t, 1)
	w := cmdtest.Bash(t, servers)
	w.Send(`export job='read x; echo "got $x"; exec cat' line="lock run /l -- sh -c 'eval \$job' ; create /next"` + "\r")
	w.Expect("ready> ")

	w.Send(`bash -c '"$zooctl" shell -c "$line"; "$zooctl" create /next'` + "\rinput\n")
	w.Expect("got input")

	w.Send("\x03")
	w.Expect("ready> ")
	cmdtest.Run(t, 1, servers, "exists", "/next")
}
