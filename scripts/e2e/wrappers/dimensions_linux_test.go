package wrappers

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// parent describes a program, such as cron or sudo, from which a test starts zooctl. The "line" field is the bash
// command that runs the program.
type parent struct{ name, line string }

const onTerminal = "terminal"

var parents = []parent{
	{onTerminal, `for i in 1; do ./line; done`},
	{"pipeline", `set -o pipefail; true | ./line | cat`},
	{"timeout", `timeout 1h ./line`},
	{"nohup", `nohup ./line`},
	{"xargs", `echo argument | xargs ./line`},
	{"make", `printf 'all:\n\t@./line\n' | make -s -f -`},
	{"su", `su - root -c "$PWD/line"`},
	{"sudo", `sudo ./line`},
	// A private mount namespace hides the machine's own crontabs from cron.
	{"cron", `mkdir cron.d; printf 'MAILTO=""\n@reboot root cd %s; ./line > cron.out; echo $? > cron.status\n' "$PWD" > cron.d/job
		unshare --mount sh -ec 'mount -t tmpfs none /run; mount -t tmpfs none /var/spool/cron; mount --bind /dev/null /etc/crontab
			mount --bind cron.d /etc/cron.d; exec cron -f' > /dev/null &
		until [ -s cron.status ]; do sleep 0.2; done; kill $!
		tail -f cron.out & (exit $(cat cron.status))`},
}

// child is a test case for the script that zooctl runs. Each case starts a subprocess in a different way, for example
// through sudo, setsid or timeout(1).
type child struct {
	name, line string
	relays     bool // an intermediate program forwards SIGTERM, so the child may receive it twice
}

var children = []child{
	{"start script", `./work "$slot"; exit $?`, false},
	{"timeout", `timeout 1h ./work "$slot"; exit $?`, true},
	{"su", `exec su -s /bin/sh - nobody -c "$PWD/work $slot; exit \$?" 2> /dev/null`, false},
	{"env", `env -i setsid -w ./work "$slot"; exit $?`, false},
	{"setsid", `exec setsid ./work "$slot"`, false},
	{"sudo", `exec sudo -u nobody ./work "$slot"`, true},
	{"substitution", `./work "$slot" > >(cat; sleep 1.5; echo last words); exit $?`, false},
	{"zooctl", `zooctl lock run "$P-$$" -- ./work "$slot"; exit $?`, false},
}

// command describes a zooctl subcommand that runs a child process, such as "lock run".
type command struct {
	name             string
	setup            string
	args             string
	next             bool // a second instance waits for the first, and then runs the job
	forwardsExitCode bool // zooctl exits with the job's exit code
	worker           bool // zooctl lets the job finish after the first signal
}

var commands = []command{
	{name: "lock", args: "lock run $P", next: true, forwardsExitCode: true},
	{name: "semaphore", args: "semaphore run $P --permits 1", next: true, forwardsExitCode: true},
	{name: "elect", args: "elect run $P", next: true, forwardsExitCode: true},
	{name: "barrier", args: "barrier run $P -n 1", forwardsExitCode: true},
	{name: "group", args: "group join $P", forwardsExitCode: true},
	{name: "cluster", args: "cluster run", forwardsExitCode: true},
	{name: "queue", setup: "zooctl queue push $P item", args: "queue work $P", next: true, worker: true},
	{name: "pool", setup: "zooctl pool submit $P item --id task", args: "pool worker $P", next: true, worker: true},
	{name: "shard", args: "pool shard $P a", next: true},
	{name: "watch", setup: "zooctl create $P", args: "watch $P --initial"},
	{name: "mirror", setup: "zooctl create -p $P/a 1", args: "mirror $P copy"},
	{name: "find", setup: "zooctl create $P", args: "find $P"},
	{name: "update", setup: "zooctl create $P", args: "update $P"},
}

// stopReason is an event, such as a signal or a network partition, that terminates zooctl's child command.
type stopReason struct {
	name     string
	commands string        // names of the zooctl commands to test with this event; empty means all
	flags    string        // extra flags for zooctl
	before   string        // a background command to start before zooctl
	limit    time.Duration // the time limit that stops the job, if any
	cause    func(*scenario)
	then     string // a command that makes the same zooctl process run another job
}

const (
	byItself  = "normal exit"
	bySignal  = "signal"
	leaseLost = "lost lease"
	keyTaken  = "key reassigned"
	timeLimit = 8 * time.Second
)

var stopReasons = []stopReason{
	{name: byItself},
	{name: bySignal, cause: (*scenario).terminate},
	{name: leaseLost, commands: "lock semaphore elect barrier queue pool shard", flags: "--session-timeout 20s", cause: (*scenario).partition},
	{name: "max-hold", commands: "lock", flags: "--max-hold " + timeLimit.String(), limit: timeLimit},
	{name: "limit", commands: "queue", flags: "--limit " + timeLimit.String(), limit: timeLimit},
	{name: "resign", commands: "elect", cause: starting("zooctl elect resign $P")},
	{name: "cancel", commands: "pool", cause: starting("zooctl pool cancel $P task"), then: "zooctl pool submit $P other"},
	{
		name: "halt", commands: "barrier", flags: "-n 2 --halt", cause: func(c *scenario) { c.touch("fail") },
		before: `zooctl barrier run $P -n 2 --halt -- sh -c 'until [ -e fail ]; do sleep 0.2; done; exit 1'`,
	},
	{name: keyTaken, commands: "shard", flags: "b", cause: starting("zooctl pool shard $P a b -- ./job")},
	{name: "restart", commands: "watch mirror", flags: "--restart", cause: starting("zooctl set $P 2 && zooctl set $P/a 2")},
	{name: "zooctl killed", cause: func(c *scenario) { c.signalHolder(syscall.SIGKILL) }},
	{name: "watchdog killed", cause: (*scenario).killWatchdog},
}

func starting(line string) func(*scenario) { return func(c *scenario) { c.start(line) } }

func (r stopReason) appliesTo(c command) bool {
	if r.name == byItself {
		return c.forwardsExitCode
	}
	return r.commands == "" || strings.Contains(r.commands, c.name)
}

// terminate sends SIGTERM to zooctl. If zooctl runs under timeout(1), terminate instead makes the timeout expire, so
// that the signal comes from timeout(1).
func (s *scenario) terminate() {
	if _, parent := s.holderPIDs(); s.parent.name == "timeout" {
		require.NoError(s.t, syscall.Kill(parent, syscall.SIGALRM))
	} else {
		s.signalHolder(syscall.SIGTERM)
	}
	if s.command.worker {
		s.until("the worker to wait for its job", func() bool { return strings.Contains(s.read("stderr"), "another signal ends them") })
		assert.NoFileExists(s.t, s.path("slot-a/terms"), "a worker must not forward the first SIGTERM to its job")
		s.earliestStop = time.Now()
		s.signalHolder(syscall.SIGTERM)
	}
}

// partition disconnects zooctl from the servers and waits until zooctl's child process logs a SIGTERM. It sets
// s.earliestStop to two seconds before the log entry, because the child may be slow to log the signal.
func (s *scenario) partition() {
	s.proxy.Close()
	s.proxy.Sever()
	s.await("slot-a/terms")
	noticed, err := os.Stat(s.path("slot-a/terms"))
	require.NoError(s.t, err)
	s.earliestStop = noticed.ModTime().Add(-2 * time.Second)
}

func (s *scenario) killWatchdog() {
	pid, _ := s.holderPIDs()
	s.run(fmt.Sprintf("pkill -KILL -P %d -fx 'guard of %[1]d'", pid))
}
