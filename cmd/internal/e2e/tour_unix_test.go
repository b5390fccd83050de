//go:build linux || darwin

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

// tourOutline lists sample command lines. Later lines depend on earlier ones. A line ends with an ellipsis if its
// command runs until it is interrupted.
//
// A command that only reads, does not wait, and takes no file or program needs no line. "GROUP * PATH" stands for all
// such commands of a group, and "* PATH" for the remaining ones.
const tourOutline = `
version
cluster up tour -n 3 --ports PORTS
cluster use tour
cluster ls
cluster status
cluster env
cluster logs
health
admin srvr
top -n 1 --interval 100ms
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
* /app
find /app -l
grep no /app
wait /app --exists
watch /app --initial …
acl add /app/b ip:127.0.0.1:r
acl * /app/b
acl rm /app/b ip:127.0.0.1
acl set /app/b world:anyone:cdrwa
quota set /app --znodes 1
quota * /app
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
counter * /counter
counter next /ids
barrier set /barrier
barrier * /barrier
barrier wait /barrier -w 10ms
barrier clear /barrier
barrier enter /meeting -n 1 -w 1s
barrier run /round -n 1 -w 1s --leave-wait 1s -- true
latch create /latch 1
latch hit /latch
latch * /latch
latch wait /latch -w 10ms
lock run /lock -- true
lock hold /lock --pid PID --term=false
lock * /lock
lock ask /lock
sessions
lock break /lock -y
semaphore run /permits --permits 2 -- true
semaphore * /permits
semaphore take /slots --permits 2 --id me
semaphore give /slots --id me
elect run /election -- true
elect * /election
elect resign /election
elect watch /election …
group join /group -- true
group ls /app -l
group * /app
group wait /app -n 1
group watch /app …
queue push /queue one
queue push /queue two
queue * /queue
queue pop /queue --all
queue work /queue --until-empty -- true
queue dead /queue
queue clear /queue -y
pool init /pool
pool submit /pool task --id first
pool * /pool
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

// tour returns a sample command line for every command. It replaces the wildcards in tourOutline.
func tour() string {
	outline := strings.Split(strings.TrimSpace(tourOutline), "\n")
	commands := slices.DeleteFunc(allCommands(), func(c *cobra.Command) bool {
		readsOnce := spec.Of(c).Access == spec.AccessRead && !spec.HasWaitFlag(c) && !spec.Has(c, spec.Watches)
		return !readsOnce || !needsTourLine(c, outline)
	})

	var lines strings.Builder
	for _, line := range outline {
		group, path, isWildcard := strings.Cut(line, "* ")
		if !isWildcard {
			lines.WriteString(line + "\n")
			continue
		}

		for _, c := range commands {
			if derived, ok := derivedLine(c, path); ok && wildcardGroup(c) == group {
				lines.WriteString(derived + "\n")
			}
		}
	}
	return lines.String()
}

// wildcardGroup returns the text before the "*" of the line in tourOutline that stands for c.
func wildcardGroup(c *cobra.Command) string {
	group, _, _ := strings.Cut(cli.CommandName(c), " ")
	if strings.Contains(tourOutline, "\n"+group+" * ") {
		return group + " "
	}
	return ""
}

// needsTourLine reports whether c is neither run by one of the lines nor exempt from the tour.
func needsTourLine(c *cobra.Command, lines []string) bool {
	for _, names := range omittedFromTour {
		if slices.Contains(names, cli.CommandName(c)) {
			return false
		}
	}
	return !c.Hidden && !slices.ContainsFunc(lines, func(line string) bool { return invokes(line, c) })
}

// A stop is one parsed line of the tour.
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

func TestTourWildcardsNameExistingGroups(t *testing.T) {
	t.Parallel()
	commands := allCommands()

	for line := range strings.SplitSeq(tourOutline, "\n") {
		group, _, isWildcard := strings.Cut(line, "* ")
		if isWildcard && !slices.ContainsFunc(commands, func(c *cobra.Command) bool { return wildcardGroup(c) == group }) {
			t.Errorf("the line %q of tourOutline matches no command, want the name of a command group before the *", line)
		}
	}
}

func TestEveryCommandIsListedInTour(t *testing.T) {
	t.Parallel()
	lines := strings.Split(tour(), "\n")

	for _, c := range allCommands() {
		if needsTourLine(c, lines) {
			t.Errorf("%s needs a sample command line: add it to tourOutline in cmd/internal/e2e/tour_unix_test.go", cli.CommandName(c))
		}
	}
}
