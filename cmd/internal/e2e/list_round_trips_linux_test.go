package e2e_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

// Each command runs with few and with many entries. One that waits for each entry needs at least 180 more round trips
// for the longer list, and one that sends batches needs up to about 40 more. The limit is far from both, because the
// size of a batch depends on a random sample.
const (
	fewEntries         = 20
	manyEntries        = 200
	maxExtraRoundTrips = (manyEntries - fewEntries) / 2
)

// listCase is a command that works on a number of entries, which are named n000, n001 and so on.
type listCase struct {
	// line is the command line. A word with "{}" is repeated for each entry, with "{}" replaced by its name. "{count}" is
	// the number of entries, and "{servers}" the connection string.
	line     string
	terminal bool
	stdin    string // a line of input for each entry, with "{}" as in line
	status   int    // the expected exit code

	given  entryMaker // creates the znodes; may be nil
	before []string   // command lines that run first

	exception string // why the command may wait for each entry
}

// entryMaker creates the znodes for the entries with the given names.
type entryMaker func(t *testing.T, conn *ops.Conn, names []string)

var (
	leaves    = znodes("v", "/p/{}")
	subtrees  = znodes("v", "/p/{}", "/p/{}/a", "/p/{}/b")
	nested    = znodes("", "/p/{}", "/p/{}/a", "/p/{}/a/x", "/p/{}/a/x/s")
	heldLocks = znodes("", "/p/{}", "/p/{}/"+strings.Repeat("a", 32)+"__lock__0000000000")

	deadLetters = znodes(`{"entry":"entry-100-0000000000","line":true}`+"\nitem", "/p/dead/letter-{}")
)

const (
	taskInput   = `{"id":"{}","payload":"x"}`
	submitTasks = "pool submit /p --json"
)

// listCases needs no entry for a command that only reads the znodes in its arguments: see derivedListCases.
var listCases = []listCase{
	{line: "get /p/{}", given: leaves},
	{line: "get /p/*/*", given: subtrees},
	{line: "get /p/*/a/*/s", given: nested},
	{line: "get /p/*/**/s", given: nested},
	{line: "get /p/{}/*", given: subtrees, exception: "each pattern is expanded on its own; long lists of patterns are rare"},
	{line: "exists /p/{}", given: leaves},
	{line: "ls /p/{}", given: subtrees},
	{line: "ls /p/*", given: subtrees, terminal: true},
	{line: "ls -l --stat /p/*", given: subtrees},
	{line: "ls -d /p/*", given: leaves},
	{line: "ls -R /p", given: subtrees},
	{line: "tree --values /p", given: subtrees},
	{line: "count /p/*", given: nested},
	{line: "count --rate 1000 /p/*", given: subtrees, exception: "the rate limit rules out a walk, and concurrent counts would stall a server"},
	{line: "du -s /p/*", given: subtrees},
	{line: "find /p/* --name a", given: subtrees},
	{line: "grep v /p/*", given: subtrees},
	{line: "wait /p/{}", given: leaves},
	{line: "watch /p/{} --initial --count {count}", given: leaves},
	{line: "mirror /p dir --once", given: leaves},
	{line: "quota get", given: quotas},
	{line: "status", given: heldLocks},

	{line: "rm /p/{}", given: leaves},
	{line: "rm /p/{}", given: leaves, terminal: true},
	{line: "rm /p/*", given: leaves},
	{line: "rm /p/*", given: leaves, terminal: true},
	{line: "rm -r /p/*", given: subtrees},
	{line: "rm -r /p/*", given: subtrees, terminal: true},
	{line: "rm /p/*", given: subtrees, status: exit.BadData, exception: "a path that cannot be deleted is retried on its own, to find its error"},
	{line: "rm -r --dry-run /p/*", given: subtrees},
	{line: "rm -r /p", given: subtrees},
	{line: "rm -r /p", given: subtrees, terminal: true},
	{line: "find /p/* --name a --delete", given: subtrees},
	{line: "find /p/* --name a --delete", given: subtrees, terminal: true},

	{line: "touch /p/{}", given: leaves, exception: "long lists are rare"},
	{line: "mkdir -p /p/{}", exception: "mkdir must stop at its first error"},
	{line: "txn -", stdin: "set /p/{} w", given: leaves},
	{line: "acl get -r /p/*", given: subtrees},
	{line: "acl set /p/* world:anyone:cdra", given: leaves},
	{line: "acl set /p/* world:anyone:cra", given: znodes("", "/p/{}", "/p/{}/a")},
	{line: "acl add --stat /p/* ip:127.0.0.1:r", given: leaves},
	{line: "acl rm -r /p/* ip:127.0.0.1", given: subtrees, before: []string{"acl add -r /p ip:127.0.0.1:r"}},
	{line: "export /p f.json", given: subtrees},
	{line: "import f.json /q", given: subtrees, before: []string{"export /p f.json"}},
	{line: "plan f.json /p", given: subtrees, before: []string{"export /p f.json"}},
	{line: "apply f.json /q", given: subtrees, before: []string{"export /p f.json"}},
	{line: "cp /p /q", given: subtrees},
	{line: "mv /p /q", given: subtrees},
	{line: "diff /p /q", given: subtrees, before: []string{"cp /p /q"}},
	{line: "undo", given: subtrees, before: []string{"find /p --name a --delete"}},
	{line: "undo", given: subtrees, before: []string{"rm -r /p/*"}},
	{line: "undo", given: leaves, before: []string{"touch /p/*", "rm /p/*"}, exception: "a subtree with versions or sequence counters needs an import of its own"},

	{line: "lock run /p/{} -- true", given: leaves},
	{line: "lock ls /p", given: heldLocks},
	{line: "group ls -l /p", given: leaves},
	{line: "queue push /p --lines", stdin: "{}"},
	{line: "queue ls -l /p", stdin: "{}", before: []string{"queue push /p --lines"}},
	{line: "queue pop /p --all", stdin: "{}", before: []string{"queue push /p --lines"}},
	{line: "queue clear /p", stdin: "{}", before: []string{"queue push /p --lines"}},
	{line: "queue work /p --until-empty -- true", stdin: "{}", before: []string{"queue push /p --lines"}, exception: "a single worker runs one job at a time"},
	{line: "queue dead /p --retry", given: deadLetters},
	{line: "queue dead /p letter-{} --remove", given: deadLetters},
	{line: submitTasks, stdin: taskInput},
	{line: "pool ls /p", stdin: taskInput, before: []string{submitTasks}},
	{line: "pool cancel /p {}", stdin: taskInput, before: []string{submitTasks}},
	{line: "pool cancel /p --all", stdin: taskInput, before: []string{submitTasks}},
	{line: "pool wait /p {}", stdin: taskInput, before: []string{submitTasks, "pool cancel /p --all"}, status: exit.No},
	{line: "pool wait /p --forget", stdin: taskInput, before: []string{submitTasks, "pool cancel /p --all"}, status: exit.No},
	{line: "pool submit /p --again", stdin: taskInput, before: []string{submitTasks, "pool cancel /p --all"}, exception: "tasks start in the order of the transactions that revive them"},

	{line: "zkcli -server {servers} ls -R /p", given: subtrees},
	{line: "zkcli -server {servers} deleteall /p", given: subtrees},
	{line: "zkcli -server {servers} setAcl -R /p world:anyone:cdra", given: subtrees},
	{line: "shell", stdin: "get /p/{}", given: leaves, exception: "a line of a script may depend on the previous one"},
}

// uncountedCommands gives the reason why a command that takes a list or a subtree has no entry in listCases.
var uncountedCommands = map[string]string{
	"bench":         "it generates a load of its own",
	"cd":            "it needs exactly one match, and runs only in the shell",
	"context check": "each context needs its own session",
	"create":        "with -p, it creates one missing level at a time; very deep paths are rare",
	"doctor":        "it opens several connections, which roundTripProxy cannot relay",
	"pool drain":    "it waits for running workers, whose speed determines the count",
	"pool shard":    "it does not exit, and each key is a separate lock",
	"reconfig add":  "the list of servers is sent in one request",
	"reconfig rm":   "the list of servers is sent in one request",
	"sessions":      "it opens several connections, which roundTripProxy cannot relay",
	"sessions kill": "it works only on a local cluster",
}

// znodes returns an entryMaker that creates paths for each entry, with "{}" replaced by its name.
func znodes(value string, paths ...string) entryMaker {
	return func(t *testing.T, conn *ops.Conn, names []string) {
		t.Helper()
		cmdtest.Create(t, conn, ops.Parent(paths[0]))

		var txn []ops.Op
		for _, path := range paths {
			for _, path := range forEachEntry(path, names) {
				txn = append(txn, ops.CreateOp(path, []byte(value), ops.CreateOptions{}))
			}
		}
		must.Get(conn.Multi(t.Context(), txn))(t)
	}
}

// quotas creates a znode with a quota for each entry.
func quotas(t *testing.T, conn *ops.Conn, names []string) {
	t.Helper()
	leaves(t, conn, names)

	err := await.ForEach(t.Context(), len(names), func(ctx context.Context, i int) error {
		return conn.SetQuota(ctx, ops.Quota{Path: "/p/" + names[i], SoftZnodes: 9, HardZnodes: -1, SoftBytes: -1, HardBytes: -1})
	})
	require.NoError(t, err, "set the quotas")
}

// forEachEntry returns a copy of text for each name, with "{}" replaced by the name.
func forEachEntry(text string, names []string) []string {
	all := make([]string, len(names))
	for i, name := range names {
		all[i] = strings.ReplaceAll(text, "{}", name)
	}
	return all
}

func TestRoundTripsDoNotGrowWithEachEntry(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	derived, _ := derivedListCases()

	for i, c := range slices.Concat(listCases, derived) {
		name := strings.ReplaceAll(c.line, "/", "")
		if c.terminal {
			name += " on a terminal"
		}

		t.Run(name, func(t *testing.T) {
			t.Parallel()
			count := func(entries int) int {
				return fixture.countRoundTrips(t, c, fmt.Sprintf("/case%d-%d", i, entries), entries)
			}

			// A long list would be slow, so only check that the case still runs.
			if c.exception != "" {
				t.Logf("%s: %d round trips for 2 entries; exception: %s", c.line, count(2), c.exception)
				return
			}

			few, many := count(fewEntries), count(manyEntries)
			report := t.Logf
			if many > few+maxExtraRoundTrips {
				report = t.Errorf
			}
			report("%s: got %d round trips for %d entries and %d for %d, want at most %d more", c.line, few, fewEntries, many, manyEntries, maxExtraRoundTrips)
		})
	}
}

func TestEveryCommandIsListedInListCases(t *testing.T) {
	t.Parallel()

	_, missing := derivedListCases()
	for _, name := range missing {
		t.Errorf("%s takes a list, a pattern or a subtree: add it to listCases or uncountedCommands in "+
			"cmd/internal/e2e/list_round_trips_linux_test.go", name)
	}
}

// derivedListCases returns cases for the commands that take many entries and are in neither listCases nor
// uncountedCommands. It also returns the names of the commands for which it cannot derive a case.
func derivedListCases() (derived []listCase, missing []string) {
	for _, c := range allCommands() {
		name, declared := cli.CommandName(c), spec.Of(c)
		isListed := slices.ContainsFunc(listCases, func(l listCase) bool { return invokes(l.line, c) })
		if !takesManyEntries(c) || isListed || uncountedCommands[name] != "" {
			continue
		}

		var path string
		switch {
		case declared.Takes(spec.Pattern):
			path = "/p/*"
		case slices.Contains(declared.Args, spec.Znode.OneOrMore()), slices.Contains(declared.Args, spec.Znode.ZeroOrMore()):
			path = "/p/{}"
		case c.Flags().Lookup("rate") != nil:
			path = "/p"
		}

		if line, ok := derivedLine(c, path); ok && path != "" && declared.Access == spec.AccessRead {
			derived = append(derived, listCase{line: line, given: subtrees})
		} else {
			missing = append(missing, name)
		}
	}
	return derived, missing
}

// takesManyEntries reports whether a command sends requests for a list, a pattern or a subtree.
func takesManyEntries(c *cobra.Command) bool {
	declared := spec.Of(c)
	takesList := slices.ContainsFunc(declared.Args, func(arg spec.Arg) bool { return arg.Repeats })
	walks := c.Flags().Lookup("rate") != nil
	return declared.Access >= spec.AccessRead && (takesList || walks || declared.Takes(spec.Pattern))
}

// countRoundTrips runs a case with the given number of entries in a new chroot, and returns its round trips.
func (fixture roundTripFixture) countRoundTrips(t *testing.T, c listCase, chroot string, entries int) int {
	t.Helper()
	r := listRunner{proxy: newRoundTripProxy(t, fixture.server), chroot: chroot, home: t.TempDir()}
	defer r.proxy.stop()
	r.proxy.lossAt = func(roundTrip) bool { return false }
	for i := range entries {
		r.names = append(r.names, fmt.Sprintf("n%03d", i))
	}

	cmdtest.Create(t, fixture.conn, chroot)
	if c.given != nil {
		conn := must.Get(ops.Dial(t.Context(), ops.Config{Servers: []string{fixture.server}, Chroot: chroot, ConnectTimeout: testwait.Timeout, SessionTimeout: 10 * time.Minute}))(t)
		defer conn.Close()
		c.given(t, conn, r.names)
	}
	cmdtest.WriteFile(t, filepath.Join(r.home, "stdin"), strings.Join(forEachEntry(c.stdin+"\n", r.names), ""))
	for _, line := range c.before {
		r.run(t, listCase{line: line})
	}

	return r.run(t, c)
}

// listRunner runs the command lines of a listCase. They share one proxy, because undo checks the server address.
type listRunner struct {
	proxy        *roundTripProxy
	chroot, home string
	names        []string
}

// run runs the command line of c, checks its exit code, and returns the number of its round trips.
func (r listRunner) run(t *testing.T, c listCase) int {
	t.Helper()
	servers := r.proxy.listener.Addr().String() + r.chroot
	placeholders := strings.NewReplacer("{count}", strconv.Itoa(len(r.names)), "{servers}", servers)
	var args []string
	for word := range strings.FieldsSeq(c.line) {
		if strings.Contains(word, "{}") {
			args = append(args, forEachEntry(word, r.names)...)
		} else {
			args = append(args, placeholders.Replace(word))
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	process := exec.CommandContext(ctx, must.Get(os.Executable())(t), args...)
	process.Dir = r.home
	// On a busy machine, the proxy can hold requests for seconds, so the timeouts must be long.
	process.Env = append(cmdtest.Env(r.home), "ZOOCTL_SERVERS="+servers, "ZOOCTL_SESSION_TIMEOUT=10m", "PAGER=cat")

	r.proxy.extraSessions = 0
	if args[0] == "export" || args[0] == "cp" {
		r.proxy.extraSessions = 1 // for the watch
	}

	start := startWithFiles
	if c.terminal {
		start = startOnTerminal
	}
	output := start(t, process)
	r.proxy.serve(process.Process.Pid)

	_ = process.Wait() // the exit code is checked below
	roundTrips := r.proxy.pause()
	require.Equal(t, c.status, process.ProcessState.ExitCode(), "exit code of %q with %d entries: %s", c.line, len(r.names), output())
	return len(roundTrips)
}

// startWithFiles starts a process with the file "stdin" in its directory as input. It avoids pipes, because a
// command's batches would depend on how fast the test fills or drains them.
func startWithFiles(t *testing.T, process *exec.Cmd) (output func() []byte) {
	t.Helper()
	stdin := must.Get(os.Open(filepath.Join(process.Dir, "stdin")))(t)
	defer stdin.Close()
	out := must.Get(os.Create(filepath.Join(process.Dir, "output")))(t)
	defer out.Close()

	process.Stdin, process.Stdout, process.Stderr = stdin, out, out
	require.NoError(t, process.Start())
	return func() []byte { return must.Get(os.ReadFile(out.Name()))(t) }
}

// startOnTerminal starts a process on a terminal, and confirms its prompt if it shows one.
func startOnTerminal(t *testing.T, process *exec.Cmd) (output func() []byte) {
	t.Helper()
	terminal := must.Get(ptyproc.Start(process, 40, 120))(t)
	t.Cleanup(func() { _ = terminal.Close() })

	chunks := make(chan []byte)
	go ptyproc.ReadChunks(terminal, chunks)

	shown := make(chan []byte, 1)
	go func() { // exits when the terminal is closed
		var all []byte
		confirmed := false
		for chunk := range chunks {
			all = append(all, chunk...)
			if !confirmed && bytes.Contains(all, []byte("[y/N]")) {
				_, _ = terminal.WriteString("y\r") // if this fails, the process times out
				confirmed = true
			}
		}
		shown <- all
	}()

	return func() []byte { return <-shown }
}

// pause is like stop, but keeps the address, so that serve can be called for another process.
func (r *roundTripProxy) pause() []roundTrip {
	_ = r.listener.SetDeadline(time.Now()) // makes serve return; fails only if the listener is closed
	r.wg.Wait()
	_ = r.listener.SetDeadline(time.Time{})

	recorded := slices.DeleteFunc(r.roundTrips, func(f roundTrip) bool { return f.timerDriven })
	r.roundTrips = nil
	return recorded
}
