//go:build linux || darwin

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

// The tour constant lists a sample command line for every zooctl command. Later lines depend on earlier ones. A line
// ends with an ellipsis if its command runs until it is interrupted.
const tour = `
version
cluster up tour -n 3 --ports PORTS
cluster use tour
cluster ls
cluster status
cluster env
cluster logs
health
config
admin srvr
top -n 1 --interval 100ms
whoami
context add other -z SERVERS
context ls
context show other
context check other
context use other
context rm other
create /app no
mkdir /app/a-name-that-is-long-enough-to-leave-no-room-for-the-other-columns
touch /app/b
set /app/b {"n":1}
update /app/b --field .n=2
edit /app/b
get /app /app/b -s
ls /app -l -s
tree /app --values
stat /app /app/b
exists /app
sync /app
count /app
du /app
find /app -l
grep no /app
wait /app --exists
watch /app --initial …
acl add /app/b ip:127.0.0.1:r
acl get /app/b
acl why /app/b
acl rm /app/b ip:127.0.0.1
acl set /app/b world:anyone:cdrwa
quota set /app --znodes 1
quota get /app
doctor /app
quota rm /app
export /app app.yaml
import app.yaml /imported
plan app.yaml /applied
apply app.yaml /applied -y
mirror /app mirrored --once
cp /app /copy
mv /copy /moved -y
diff /app /app/b
rm /moved -r -y
undo ls
undo show 1
undo -y
txn changes.txt
disk log apache /app/config
disk check apache
bench /app --duration 50ms
counter set /counter 1
counter add /counter
counter cas /counter 2 3
counter get /counter
counter next /ids
barrier set /barrier
barrier wait /barrier -w 10ms
barrier clear /barrier
barrier enter /meeting -n 1 -w 1s
barrier run /round -n 1 -w 1s --leave-wait 1s -- true
latch create /latch 1
latch hit /latch
latch wait /latch -w 10ms
lock run /lock -- true
lock hold /lock --pid PID
lock ls /lock
lock doctor /lock
lock ask /lock
sessions
lock break /lock -y
semaphore run /permits --permits 2 -- true
semaphore ls /permits
semaphore take /slots --permits 2 --id me
semaphore give /slots --id me
elect run /election -- true
elect who /election
elect resign /election
elect watch /election …
group join /group -- true
group ls /app -l
group wait /app -n 1
group watch /app …
queue push /queue one
queue push /queue two
queue len /queue
queue ls /queue
queue peek /queue
queue pop /queue --all
queue work /queue --until-empty -- true
queue dead /queue
queue clear /queue -y
pool init /pool
pool submit /pool task --id first
pool ls /pool
pool status /pool
status
status --follow …
pool cancel /pool first
pool wait /pool -w 1s
pool drain /pool
cd /app
pwd
history
jobs
alias
clear
getEphemerals /app
printwatches
connect
close
use tour
exit
cluster latency 1ms
create /owned -e --pid PID
cluster disconnect --path /owned
cluster expire --path /owned
cluster pause one
cluster resume all
cluster isolate one
cluster heal
cluster kill one
cluster start all
cluster restart one
cluster stop one
cluster partition 1,2 3
cluster down tour
`

// omittedFromTour lists the commands that have no sample command line, keyed by the reason for the omission.
var omittedFromTour = map[string][]string{
	"stdout belongs to what it runs":                {"shell", "demo", "source", "repeat", "time", "cluster run", "proxy", "pool worker", "pool shard"},
	"it prints text in every format":                {"help", "completion", "browse", "cluster control"},
	"it needs a lock, a job or a session around it": {"lock check", "lock contended", "lock release", "kill", "sessions kill", "redo", "addauth", "removewatches"},
	"it needs servers with a zoo.cfg":               {"server", "server status", "server shim", "reconfig add", "reconfig rm"},
}

// A stop is one parsed line of the "tour" constant, which lists sample zooctl command lines.
type stop struct {
	command *cobra.Command
	name    string
	args    []string
	endless bool
}

func stops(lines string) []stop {
	root := cmd.Tree()
	var all []stop
	for line := range strings.SplitSeq(strings.TrimSpace(lines), "\n") {
		line, endless := strings.CutSuffix(line, "…")
		c, args, _ := root.Find(strings.Fields(line))
		all = append(all, stop{c, cli.CommandName(c), args, endless})
	}
	return all
}

func TestListOfSampleCommandLinesCoversEveryCommand(t *testing.T) {
	t.Parallel()
	var known []string
	for _, s := range stops(tour) {
		known = append(known, s.name)
	}
	for _, names := range omittedFromTour {
		known = append(known, names...)
	}
	for all := slices.Clone(cmd.Tree().Commands()); len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		if c := all[0]; !c.Hidden && !spec.Has(c, spec.Group) && !slices.Contains(known, cli.CommandName(c)) {
			t.Errorf("the tour needs a line for %q", cli.CommandName(c))
		}
	}
}
