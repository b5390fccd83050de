package wrappers

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
)

// parent is a line of bash that starts ./line.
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
	// In its own mount namespace, cron sees no crontab of the machine.
	{"cron", `mkdir cron.d; printf 'MAILTO=""\n@reboot root cd %s; ./line > cron.out; echo $? > cron.status\n' "$PWD" > cron.d/job
		unshare --mount sh -ec 'mount -t tmpfs none /run; mount -t tmpfs none /var/spool/cron; mount --bind /dev/null /etc/crontab
			mount --bind cron.d /etc/cron.d; exec cron -f' > /dev/null &
		until [ -s cron.status ]; do sleep 0.2; done; kill $!
		tail -f cron.out & (exit $(cat cron.status))`},
}

// child is the end of a job's script, which starts "work $slot".
type child struct {
	name, line string
	relays     bool // a program between passes its own SIGTERM on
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

// command is a command of zooctl that runs a child.
type command struct {
	name    string
	setup   string
	args    string
	next    bool // a second one waits for the first, and then runs the job
	likeCmd bool // it exits as its child does
	worker  bool // it lets the job finish after the first signal
}

var commands = []command{
	{name: "lock", args: "lock run $P", next: true, likeCmd: true},
	{name: "semaphore", args: "semaphore run $P --permits 1", next: true, likeCmd: true},
	{name: "elect", args: "elect run $P", next: true, likeCmd: true},
	{name: "barrier", args: "barrier run $P -n 1", likeCmd: true},
	{name: "group", args: "group join $P", likeCmd: true},
	{name: "cluster", args: "cluster run", likeCmd: true},
	{name: "queue", setup: "zooctl queue push $P item", args: "queue work $P", next: true, worker: true},
	{name: "pool", setup: "zooctl pool submit $P item --id task", args: "pool worker $P", next: true, worker: true},
	{name: "shard", args: "pool shard $P a", next: true},
	{name: "watch", setup: "zooctl create $P", args: "watch $P --initial"},
	{name: "mirror", setup: "zooctl create -p $P/a 1", args: "mirror $P copy"},
	{name: "find", setup: "zooctl create $P", args: "find $P"},
	{name: "update", setup: "zooctl create $P", args: "update $P"},
}

// ending is a reason for a job to end.
type ending struct {
	name     string
	commands string        // those that have it; "" is all
	flags    string        // for the holder
	before   string        // runs beside the holder from the start
	limit    time.Duration // from the start of the holder, if the reason is a time
	cause    func(*trial)
	then     string // makes the holder itself run the job again
}

const (
	byItself  = "by itself"
	bySignal  = "signal"
	leaseLost = "lost lease"
	keyTaken  = "key taken"
	timeLimit = 8 * time.Second
)

var endings = []ending{
	{name: byItself},
	{name: bySignal, cause: (*trial).terminate},
	{name: leaseLost, commands: "lock semaphore elect barrier queue pool shard", flags: "--session-timeout 20s", cause: (*trial).partition},
	{name: "max-hold", commands: "lock", flags: "--max-hold " + timeLimit.String(), limit: timeLimit},
	{name: "limit", commands: "queue", flags: "--limit " + timeLimit.String(), limit: timeLimit},
	{name: "resign", commands: "elect", cause: starting("zooctl elect resign $P")},
	{name: "cancel", commands: "pool", cause: starting("zooctl pool cancel $P task"), then: "zooctl pool submit $P other"},
	{
		name: "halt", commands: "barrier", flags: "-n 2 --halt", cause: func(c *trial) { c.touch("fail") },
		before: `zooctl barrier run $P -n 2 --halt -- sh -c 'until [ -e fail ]; do sleep 0.2; done; exit 1'`,
	},
	{name: keyTaken, commands: "shard", flags: "b", cause: starting("zooctl pool shard $P a b -- ./job")},
	{name: "restart", commands: "watch mirror", flags: "--restart", cause: starting("zooctl set $P 2 && zooctl set $P/a 2")},
	{name: "zooctl killed", cause: func(c *trial) { c.signalHolder(syscall.SIGKILL) }},
	{name: "guard killed", cause: (*trial).killGuard},
}

func starting(line string) func(*trial) { return func(c *trial) { c.start(line) } }

func (e ending) fits(c command) bool {
	if e.name == byItself {
		return c.likeCmd
	}
	return e.commands == "" || strings.Contains(e.commands, c.name)
}

// terminate sends SIGTERM, or has timeout send its two.
func (c *trial) terminate() {
	if _, parent := c.holderPIDs(); c.parent.name == "timeout" {
		c.must(syscall.Kill(parent, syscall.SIGALRM))
	} else {
		c.signalHolder(syscall.SIGTERM)
	}
	if c.command.worker {
		c.until("the worker to wait for its job", func() bool { return strings.Contains(c.read("stderr"), "another signal ends them") })
		if c.exists("slot-a/terms") {
			c.t.Error("the first signal has reached the job of a worker")
		}
		c.endsFrom = time.Now()
		c.signalHolder(syscall.SIGTERM)
	}
}

// partition cuts the holder off. The time of SIGTERM is known only from the job, which notices it late.
func (c *trial) partition() {
	c.proxy.Close()
	c.proxy.Sever()
	c.await("slot-a/terms")
	noticed, err := os.Stat(c.path("slot-a/terms"))
	c.must(err)
	c.endsFrom = noticed.ModTime().Add(-2 * time.Second)
}

func (c *trial) killGuard() {
	pid, _ := c.holderPIDs()
	c.run(fmt.Sprintf("pkill -KILL -P %d -fx 'guard of %[1]d'", pid))
}
