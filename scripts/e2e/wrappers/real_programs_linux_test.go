package wrappers

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// git's credential cache keeps running without calling setsid, so zooctl cannot tell it from unfinished work.
func TestHelperOfGitFailsJobUntilUserFollowsHint(t *testing.T) {
	f := newFixture(t, ensemble(t))
	testkind.Program(t, "git")
	t.Parallel()
	f.script("login", `printf 'protocol=https\nhost=example.invalid\nusername=u\npassword=p\n\n' | git credential-cache store`)

	f.run("zooctl lock run $P --grace 1s -- ./login 2> stderr || echo $? > status")
	assert.Equal(t, "1\n", f.read("status"), "exit code of lock run")
	hinttest.Values(t, "cli.avoidCutShort", f.read("stderr"))

	f.run("zooctl lock run $P --try --grace 1s --leftovers warn -- ./login")
	f.run("zooctl lock run $P --try --leftovers leave -- ./login; git credential-cache exit")
}

func TestServerThatDaemonizesOutlivesLockButNotLeadership(t *testing.T) {
	servers := ensemble(t)
	testkind.Program(t, "redis-server")
	t.Parallel()

	for command, want := range map[string]string{"lock run": "running\n", "elect run": "gone\n"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, servers)
			f.script("service", `redis-server --daemonize yes --port 0 --unixsocket $PWD/socket --pidfile $PWD/pid --save '' --set-proc-title no
				until [ -s pid ]; do sleep 0.1; done; cp pid server`)

			f.run("zooctl " + command + " $P -- ./service")
			f.run(`if kill $(< server); then echo running; else echo gone; fi > state`)
			assert.Equal(t, want, f.read("state"), "state of the server after %s", command)
		})
	}
}

// Each of these processes leaves the command's process group, so it is a daemon and does not fail the job.
func TestDaemonsDoNotChangeExitCode(t *testing.T) {
	servers := ensemble(t)
	testkind.Program(t, "ssh-agent")
	testkind.Program(t, "python3")
	t.Parallel()

	for name, script := range map[string]string{
		"ssh-agent": `eval "$(ssh-agent -s)"; echo $SSH_AGENT_PID > pid`,
		"set -m":    `set -m; nohup sleep 600 &> /dev/null & echo $! > pid`,
		"setpgrp":   `python3 -c 'import os, subprocess as s; print(s.Popen(["sleep", "600"], preexec_fn=os.setpgrp, stderr=s.DEVNULL).pid)' > pid`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, servers)
			f.script("job", script)

			f.run("zooctl lock run $P -- ./job; kill $(< pid)")
			f.run("zooctl elect run $P-leader -- ./job; test ! -e /proc/$(< pid)")
		})
	}
}

func TestReloadReachesServiceBehindWrappers(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()

	for _, arguments := range []string{
		"-- setpriv --reuid root ./service",
		"-- timeout 600 ./service",
		"-- zooctl lock run $P-inner -- ./service",
		"--signal-scope group -- runuser -u root -- ./service",
	} {
		t.Run(arguments, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, servers)
			f.script("service", `trap 'touch reloaded' HUP; touch ready; while :; do sleep 0.1; done`)
			f.writeHolder("zooctl elect run $P " + arguments)
			f.start("./line")
			f.await("ready")

			f.signalHolder(syscall.SIGHUP)
			f.await("reloaded")
		})
	}
}

func TestLostLockTerminatesCommandAtPromptButNotShell(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.script("step", `zooctl rm "$ZOOCTL_LOCK_NODE"; exec sleep 600`)

	statuses := f.runInteractively(`eval "$(zooctl lock hold $P --pid $$ --grace 1s)"; ./step`, nil)
	assert.Equal(t, []string{"0", "143"}, statuses, "exit codes at the prompts")
}

func TestGroupedOutputOfRetriesMatchesGNUParallel(t *testing.T) {
	f := newFixture(t, ensemble(t))
	testkind.Program(t, "parallel")
	t.Parallel()
	f.script("flaky", `if mkdir "$1" 2> /dev/null; then echo partial; exit 1; fi; echo complete`)

	f.run("parallel --will-cite --retries 2 ./flaky ::: first > want")
	f.run("zooctl queue push $P second; zooctl queue work $P --until-empty --group -I {} -- ./flaky {} > got")
	assert.Equal(t, f.read("want"), f.read("got"), "stdout of GNU parallel (expected) and zooctl (actual)")
}

// ffmpeg reads keyboard commands from stdin, and exits with code 0 after a "q".
func TestFFmpegConvertsWholeItem(t *testing.T) {
	f := newFixture(t, ensemble(t))
	testkind.Program(t, "ffmpeg")
	t.Parallel()
	f.run("ffmpeg -v error -f lavfi -i sine=d=2 quiz.wav < /dev/null; zooctl queue push $P quiz.wav")

	f.run("zooctl queue work $P --until-empty -I {} -- ffmpeg -v error -re -i {} out.wav")
	info, err := os.Stat(f.path("out.wav"))
	require.NoError(t, err)
	assert.GreaterOrEqual(t, info.Size(), int64(2*44100*2), "size of two seconds of sound")
}

// Each program is first shown to execute its argument, so that the refusal is known to be needed.
func TestItemIsNotPastedIntoCommandLineOfOtherPrograms(t *testing.T) {
	servers := ensemble(t)
	testkind.Program(t, "fish")
	t.Parallel()

	for _, program := range []string{"flock file -c", "su root -c", "runuser root --command", "fish -c", "script /dev/null -qc", "zooctl lock run $P-inner -c"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, servers)
			f.run(program + " 'echo a; touch executed'; rm executed; zooctl queue push $P 'a; touch executed'")

			f.run("zooctl queue work $P --until-empty -I {} -- " + program + " 'echo {}' || echo $? > status")
			assert.Equal(t, "64\n", f.read("status"), "exit code of the worker")

			f.run("zooctl queue work $P --until-empty -- " + program + ` 'echo "$ZOOCTL_ITEM" > item'`)
			assert.Equal(t, "a; touch executed\n", f.read("item"), "the item that the command received")
			assert.NoFileExists(t, f.path("executed"), "the item was executed")
		})
	}
}

func TestCallerCanReadTerminalWhileJobRuns(t *testing.T) {
	servers := ensemble(t)
	testkind.Program(t, "python3")
	t.Parallel()

	for name, job := range map[string]string{"plain": `exec ./slow`, "under timeout": `exec timeout 1h ./slow`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newLockFixture(t, servers, false)
			f.script("job", job)
			f.script("caller", `#!/usr/bin/env python3
import os, subprocess, time
job = subprocess.Popen(["HOLD", "./job"])
while not os.path.exists("ready"):
    time.sleep(0.1)
open("asked", "w")
open("finish", "w").write(input())
exit(job.wait())`)

			statuses := f.runInteractively("./caller", answer)
			assert.Equal(t, "0 7", strings.Join(statuses, " "), "exit codes at the prompts")
			assert.NotContains(t, f.output(), "Stopped", "terminal output")
		})
	}
}

// The caller has another child, so the job starts in the background. timeout then moves it out of the process group
// in which zooctl first looks for requests for the terminal.
func TestJobUnderTimeoutCanReadTerminal(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()

	// The watchdog also notices a new group when it starts its last sentinel, shortly after the job.
	const awaitLastSentinel = `watchdog=$(ps -o ppid= $PPID)
		until pgrep -P $PPID,$((watchdog)) -f 'read [w]itness' > /dev/null; do sleep 0.1; done; `

	for name, prepare := range map[string]string{"at once": "", "later": awaitLastSentinel} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newLockFixture(t, servers, false)
			f.script("job", prepare+`exec timeout 1h ./ask`)
			f.script("caller", `exec 2> >(tee messages >&2); HOLD ./job; exit`)

			f.runInteractively("./caller", answer)
			assert.Equal(t, "got yes\n", f.read("log"), "the job's log")
		})
	}
}
