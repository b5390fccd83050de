//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// contender is a command line that competes with another client for the znodes /j, /j/a and /j/b.
type contender struct {
	line   string
	setup  string   // a command that runs before the race
	paths  []string // the znodes that the rival creates, changes and deletes
	limits []limit  // the accepted results that match no serial order
}

// rivals returns the command lines that race with c.
func (c contender) rivals() []string {
	all := []string{c.line}
	if clustertest.Engine() != "embedded" && !testkind.Nightly() { // the other rivals would add minutes
		return all
	}

	for _, path := range c.paths {
		all = append(all, "create "+path+" 7", "create "+path+"/child 7", "set "+path+" 7", "rm -r "+path)
	}
	return all
}

var contenders = []contender{
	{line: "create /new 2", paths: []string{"/new"}},
	{line: "create -p /j/a/lock 2", paths: []string{"/j/a", "/j/a/lock"}},
	{line: "create -p /new/lock 2"},
	{line: "mkdir /new", paths: []string{"/new"}},
	{line: "touch /new", paths: []string{"/new"}},
	{line: "touch /j/a", paths: []string{"/j/a"}},

	{line: "set /j/a 2", paths: []string{"/j/a"}},
	{line: "set -v 0 /j/a 2", paths: []string{"/j/a"}},
	{line: "set --create /new 2", paths: []string{"/new"}},
	{line: "set --create /j/a 2", paths: []string{"/j/a"}},
	{line: "update /j --field .n=2", paths: []string{"/j"}},
	{line: "edit /j/a --yes", paths: []string{"/j/a"}, limits: []limit{refusal}},
	{line: "txn ~/txn", paths: []string{"/j/a", "/new"}},
	{line: "counter set /j/a 5", paths: []string{"/j/a"}},
	{line: "counter add /j/a", paths: []string{"/j/a"}},
	{line: "counter cas /j/a 1 2", paths: []string{"/j/a"}},

	{line: "acl set /j/a world:anyone:cdra", paths: []string{"/j/a"}},
	{line: "acl add /j/a ip:10.0.0.1:r", paths: []string{"/j/a"}},
	{line: "acl rm /j/a ip:10.0.0.1", setup: "acl add /j/a ip:10.0.0.1:r", paths: []string{"/j/a"}},

	{line: "rm /j/a", paths: []string{"/j/a"}},
	{line: "rm -f /j/a", paths: []string{"/j/a"}},
	{line: "rm -v 0 /j/a", paths: []string{"/j/a"}},
	{line: "rm /j/a /j/b", paths: []string{"/j/a"}},
	{line: "rm /j/*", paths: []string{"/j/a"}, limits: []limit{vanishedMatches}},
	{line: "rm -r /j", paths: []string{"/j", "/j/a"}},
	{line: "rm -r /j/a /j/b", paths: []string{"/j/a"}},
	{line: "rm -r /j/*", paths: []string{"/j/a"}, limits: []limit{vanishedMatches}},
	{line: "find /j --name a --delete", paths: []string{"/j/a"}, limits: []limit{refusal}},

	{line: "mv /j/a /new", paths: []string{"/j/a", "/new"}, limits: []limit{refusal}},
	{line: "mv /j /new", paths: []string{"/j/a"}, limits: []limit{refusal}},
	{line: "mv /j/a two:/new", paths: []string{"/j/a"}, limits: []limit{refusal, keptCopy}},
	{line: "mv /j/a @~/out/a.yaml", paths: []string{"/j/a"}, limits: []limit{refusal}},
	{line: "cp /j/a /new", paths: []string{"/j/a", "/new"}, limits: []limit{refusal}},
	{line: "import ~/five.yaml /j/a --overwrite", paths: []string{"/j/a"}, limits: []limit{refusal}},
	{line: "apply ~/five.yaml /j/a --prune", paths: []string{"/j/a"}, limits: []limit{refusal}},
	{line: "undo", setup: "rm -r /j/a", paths: []string{"/j/a"}, limits: []limit{refusal}},
}

// raceResult is the observable result of a command and its rival.
type raceResult struct {
	ours, theirs int // exit codes
	tree         snapshot
}

// matches reports whether the same commands succeeded in both results, and left the same znodes. A loser's exit code
// may depend on the step that detected the conflict.
func (r raceResult) matches(other raceResult) bool {
	return (r.ours == 0) == (other.ours == 0) && (r.theirs == 0) == (other.theirs == 0) && maps.Equal(r.tree, other.tree)
}

// A limit reports whether got is a documented result. alone is the result of the rival without the command.
type limit func(got, alone raceResult) bool

// refusal accepts a command that reports a conflict and changes nothing.
func refusal(got, alone raceResult) bool {
	alone.ours = got.ours
	return slices.Contains([]int{65, 66, 73}, got.ours) && got.matches(alone)
}

// keptCopy accepts a move in several steps that reports a conflict after it has copied the source.
func keptCopy(got, alone raceResult) bool {
	got.tree = maps.Clone(got.tree)
	delete(got.tree, "/two/new")
	return refusal(got, alone)
}

// vanishedMatches accepts a successful command that did nothing, because the rival had deleted all its matches.
func vanishedMatches(got, alone raceResult) bool {
	_, remains := got.tree["/one/j/b"]
	return !remains && got.matches(alone)
}

// A rival runs before each request of a command in turn, with and without a terminal. Which of the two succeed, and
// the final znodes, must be the same as if one had run after the other.
func TestRacingCommandsActAsIfRunOneAfterTheOther(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, c := range contenders {
		t.Run(strings.Fields(c.line)[0], func(t *testing.T) {
			t.Parallel()
			a := newArena(t, servers)
			for _, rival := range c.rivals() {
				a.checkAllInterleavings(c, rival)
			}
		})
	}
}

func TestEveryCommandIsListedInContenders(t *testing.T) {
	t.Parallel()

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		if !changesZnodes(c) && mutatingArgs[name] == nil {
			return
		}

		covered := slices.ContainsFunc(contenders, func(c contender) bool { return strings.HasPrefix(c.line+" ", name+" ") })
		if !covered && name != "queue push" { // the simulations of the recipes cover queues
			t.Errorf("%s changes znodes: add it to contenders in cmd/internal/e2e/safeguards/serial_order_unix_test.go", name)
		}
	})
}

// arena runs races. The contender connects through a proxy, which holds one of its requests while the rival runs.
type arena struct {
	*operator
	rival     *operator // has its own undo journal and move records, like a client on another host
	onRequest atomic.Pointer[func()]
}

func newArena(t *testing.T, servers string) *arena {
	t.Helper()
	a := &arena{operator: newOperator(t, servers)}
	t.Cleanup(a.resetACLs)
	a.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if hook := a.onRequest.Load(); hook != nil && r.Op != wire.OpPing && r.Op != wire.OpCloseSession {
			(*hook)()
		}
		return faultproxy.Fate{}
	})

	a.writeFile("txn", "rm /j/a\ncreate /new 2\n")
	a.create("/one/five", "5")
	a.mustRun("export /five ~/five.yaml")

	a.rival = &operator{t: t, home: t.TempDir(), other: a.other}
	require.NoError(t, os.CopyFS(a.rival.home, os.DirFS(a.home)))
	return a
}

// reset restores the initial znodes and local files, and runs the contender's setup.
func (a *arena) reset(c contender) {
	ctx := a.t.Context()
	for _, root := range []string{"/one", "/two"} {
		must.Get(a.other.Remove(ctx, root, ops.RemoveOptions{Recursive: true}))(a.t)
	}
	var creates []ops.Op
	for _, z := range [][2]string{{"/one"}, {"/two"}, {"/one/j", `{"n":1}`}, {"/one/j/a", "1"}, {"/one/j/b", "1"}} {
		creates = append(creates, ops.CreateOp(z[0], []byte(z[1]), ops.CreateOptions{}))
	}
	must.Get(a.other.Multi(ctx, creates))(a.t)

	for _, o := range []*operator{a.operator, a.rival} {
		out := filepath.Join(o.home, "out")
		require.NoError(a.t, os.RemoveAll(filepath.Join(o.home, ".local")))
		require.NoError(a.t, os.RemoveAll(out))
		require.NoError(a.t, os.Mkdir(out, 0o700))
	}

	if c.setup != "" {
		a.mustRun(c.setup + " --context proxied")
	}
}

// checkAllInterleavings compares each interleaving of c and rival with the two serial orders.
func (a *arena) checkAllInterleavings(c contender, rival string) {
	a.reset(c)
	alone := raceResult{theirs: a.rival.run(rival, &dialog{}), tree: a.snapshot()}
	rivalFirst := raceResult{a.run(c.line+" --context proxied", &dialog{}), alone.theirs, a.snapshot()}
	rivalLast, _ := a.race(c, rival, &dialog{}, 0)
	if rivalFirst.theirs != 0 && rivalLast.theirs != 0 {
		return // for example, the rival creates a znode that exists all the time
	}

	for _, answer := range []string{"", "y"} {
		for n := int64(1); ; n++ {
			d := &dialog{answer: answer}
			got, reached := a.race(c, rival, d, n)
			if !reached {
				assert.NotEqual(a.t, int64(1), n, "%q sent no request, want at least one", c.line)
				break
			}

			documented := slices.ContainsFunc(c.limits, func(accepts limit) bool { return accepts(got, alone) })
			if !got.matches(rivalFirst) && !got.matches(rivalLast) && !documented {
				a.t.Errorf("%q with %q before request %d (terminal: %v):\ngot  %v\nwant %v\nor   %v\n%s",
					c.line, rival, n, answer != "", got, rivalFirst, rivalLast, &d.output)
			}
		}
	}
}

// race runs rival before the contender's nth request. If there is no such request, it runs rival afterwards and
// returns false.
func (a *arena) race(c contender, rival string, d *dialog, n int64) (result raceResult, reached bool) {
	a.reset(c)

	var requests atomic.Int64
	theirs := make(chan int, 1)
	a.onRequest.Store(new(func() {
		if requests.Add(1) == n {
			theirs <- a.rival.run(rival, &dialog{})
		}
	}))
	ours := a.run(c.line+" --context proxied", d)
	a.onRequest.Store(nil)

	reached = n > 0 && requests.Load() >= n
	if !reached {
		theirs <- a.rival.run(rival, &dialog{})
	}
	return raceResult{ours, <-theirs, a.snapshot()}, reached
}

func (r raceResult) String() string {
	text := fmt.Sprintf("exit codes %d and %d, znodes", r.ours, r.theirs)
	for _, path := range slices.Sorted(maps.Keys(r.tree)) {
		text += fmt.Sprintf(" %s=%s", path, r.tree[path].data)
	}
	return text
}
