package backup_test

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// TestStableExportIsAStateOfTheWritersHistory exports a subtree while a seeded workload changes it. A file that is
// called stable must equal the subtree after one of the workload's transactions. BACKUP_SEEDS sets the number of seeds.
func TestStableExportIsAStateOfTheWritersHistory(t *testing.T) {
	server := testzk.First(clustertest.Start(t, 1))
	checkSeeds(t, testzk.EnvInt(t, "BACKUP_SEEDS", 120), []string{server}, clientFaults)
}

// TestStableExportIsAStateOfTheWritersHistoryOnThreeServers adds followers and server faults to the test above.
func TestStableExportIsAStateOfTheWritersHistoryOnThreeServers(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)

	zk := clustertest.New(t, clustertest.Size(3))
	checkSeeds(t, testzk.EnvInt(t, "BACKUP_SEEDS", 48), zk.Addresses(), slices.Concat(clientFaults, serverFaults(zk)))
}

// rejectedDir outlives the tests, and git ignores it.
const rejectedDir = "../../.cache/rejected"

// seededExport is the export of one seed.
type seededExport struct {
	*steppedExport

	t      *testing.T
	server int // the index of the server that the export reads from
	writer *historyWriter
}

// disturbance is a rare event that happens once during the export of a seed.
type disturbance struct {
	name string
	do   func(*seededExport)
}

var clientFaults = []disturbance{
	{"only writes", func(*seededExport) {}},
	{"ACL change", func(e *seededExport) { e.writer.changeACL() }},
	{"hidden write", func(e *seededExport) { e.writer.writeWhileUnreadable() }},
	{"closed session", func(e *seededExport) { e.writer.closeGuestSession() }},
	{"disconnection", func(e *seededExport) { e.proxy.Sever() }},
	{"refused multiRead", func(e *seededExport) { e.proxy.Refuse(wire.OpMultiRead, wire.CodeBadArguments) }},
	{"throttled multiRead", func(e *seededExport) { e.proxy.Refuse(wire.OpMultiRead, wire.CodeThrottled) }},
}

func serverFaults(zk *clustertest.Ensemble) []disturbance {
	fault := func(name string, inject func(zk *clustertest.Ensemble, server string)) disturbance {
		return disturbance{name, func(e *seededExport) {
			inject(zk.For(e.t), strconv.Itoa(e.server+1))
			testwait.Until(e.t, "the writer has reconnected", func() bool { return e.writer.conn.Sync(e.t.Context(), "/") == nil })
		}}
	}

	return []disturbance{
		fault("leader change", func(zk *clustertest.Ensemble, _ string) { zk.Restart("leader") }),
		fault("server crash", func(zk *clustertest.Ensemble, server string) {
			zk.Kill(server)
			zk.Start(server)
		}),
		fault("server pause", func(zk *clustertest.Ensemble, server string) {
			zk.Pause(server)
			zk.Resume(server)
		}),
		fault("ensemble crash", func(zk *clustertest.Ensemble, _ string) {
			zk.Kill("all")
			zk.Start("all")
		}),
	}
}

// workload changes a subtree one transaction at a time, and remembers each state.
type workload interface {
	write()
	states() map[string]bool // the keys are results of describeNodes
}

// checkSeeds runs one export for each seed.
func checkSeeds(t *testing.T, seeds int, servers []string, disturbances []disturbance) {
	ran, stable := 0, 0
	for seed := range seeds {
		d := disturbances[seed%len(disturbances)]
		t.Run(fmt.Sprintf("seed %d, %s", seed, d.name), func(t *testing.T) {
			ran++
			if checkSeed(t, seed, servers, d) {
				stable++
			}
		})
	}

	t.Logf("%d of %d exports were stable", stable, ran)
	assert.GreaterOrEqual(t, stable, ran*2/3, "stable exports among %d", ran)
}

// checkSeed exports a new subtree, compares the file with the history, and reports whether the file is stable.
func checkSeed(t *testing.T, seed int, servers []string, d disturbance) bool {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	e := &seededExport{t: t, server: random.IntN(len(servers))}
	e.steppedExport = newSteppedExport(t, servers[e.server])
	e.opts.Ephemerals = random.IntN(2) == 0
	e.imitateRandomServer(t, random)

	w := newHistoryWriter(t, random, strings.Join(servers, ","), fmt.Sprint("/seed", seed), e.opts.Ephemerals)
	w.chooseHabits()
	e.writer = w

	untilDisturbance := 1 + random.IntN(2*len(w.znodes))
	return e.checkHistory(t, random, w.root, w.conn.Seen(), w, func() {
		untilDisturbance--
		if untilDisturbance == 0 {
			d.do(e)
		}
	})
}

// imitateRandomServer may give the server a limit for multiRead, or take its persistent watches away.
func (e *steppedExport) imitateRandomServer(t *testing.T, random *rand.Rand) {
	maxOps := []int{math.MaxInt, math.MaxInt, math.MaxInt, 20, 3, 0}[random.IntN(6)]
	hasWatches := random.IntN(5) > 0

	e.upstream = faultproxy.New(t, e.upstream, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		switch {
		case r.Op == wire.OpMultiRead && len(r.Ops) > maxOps:
			return faultproxy.Fate{Code: wire.CodeBadArguments}
		case r.Op == wire.OpAddWatch && !hasWatches:
			return faultproxy.Fate{Code: wire.CodeMarshallingError}
		}
		return faultproxy.Fate{}
	}}).Addr
}

// checkHistory exports root while w writes, and reports whether the file is stable. It calls before for each request.
func (e *steppedExport) checkHistory(t *testing.T, random *rand.Rand, root string, zxid int64, w workload, before func()) bool {
	// A steady workload writes before every multiRead. It stops in the end, so that a hopeless search is short.
	isSteady := random.IntN(2) == 0
	writesLeft := 150

	file, summary, err := e.run(t, root, zxid, func(r heldRequest) {
		before()
		if writesLeft > 0 && (random.IntN(8) == 0 || (isSteady && r.op == wire.OpMultiRead)) {
			writesLeft--
			w.write()
		}
	})

	// A read may reach the server just as the workload has made its znode unreadable.
	if !summary.Mixed && summary.Denied == 0 {
		require.NoError(t, err, "Export")
		require.True(t, summary.Stable, "Summary.Stable")
	}
	if got := describeNodes(nodes(t, file)); summary.Stable && !w.states()[got] {
		t.Errorf("the file is marked stable, but equals none of the workload's states:\n%s", got)
		keepRejected(t, file, w)
	}
	return summary.Stable
}

// keepRejected saves a wrong file and the history, because timing makes a seed hard to replay.
func keepRejected(t *testing.T, file []byte, w workload) {
	require.NoError(t, os.MkdirAll(rejectedDir, 0o700))
	dir := must.Get(os.MkdirTemp(rejectedDir, "export-"))(t)
	states := strings.Join(slices.Sorted(maps.Keys(w.states())), "\n\n")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "export.jsonl"), file, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "states.txt"), []byte(states), 0o600))
	t.Logf("the file and the states are in %s", must.Get(filepath.Abs(dir))(t))
}

// describeNodes returns everything that an export records about its znodes, as comparable text.
func describeNodes(all []backup.Node) string {
	var lines []string
	for _, n := range all {
		lines = append(lines, fmt.Sprintf("%s %.80q (%d bytes) acl=%v ephemeral=%t %+v", n.Path, n.Data, len(n.Data), n.ACL, n.Ephemeral, n.Counters))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// removeSubtree frees the servers of a finished seed's znodes.
func removeSubtree(t *testing.T, c *ops.Conn, root string) {
	_, err := c.Remove(context.Background(), root, ops.RemoveOptions{Recursive: true}) // t.Context is canceled by now
	assert.NoError(t, err, "deleting %s", root)
}

// Sizes of a historyWriter's subtree. They are small, so that writes often hit the znodes that are being reread.
const (
	accountCount = 6
	dirCount     = 3
	tokenCount   = 4
)

// historyWriter changes a subtree, and records each state in a model that is independent of the servers.
type historyWriter struct {
	t          *testing.T
	random     *rand.Rand
	servers    string
	conn       *ops.Conn
	root       string
	ephemerals bool // the states include ephemeral znodes

	znodes  map[string]backup.Node
	created map[string]int64 // how many children each znode has had
	tokens  []string
	items   []string
	history map[string]bool // keys are results of describeNodes
	habits  []func()        // the kinds of transaction that write chooses from
}

func newHistoryWriter(t *testing.T, random *rand.Rand, servers, root string, ephemerals bool) *historyWriter {
	w := &historyWriter{
		t:          t,
		random:     random,
		servers:    servers,
		conn:       dial(t, servers),
		root:       root,
		ephemerals: ephemerals,
		znodes:     make(map[string]backup.Node),
		created:    make(map[string]int64),
		history:    make(map[string]bool),
	}
	t.Cleanup(func() { removeSubtree(t, w.conn, root) })

	txn := []ops.Op{w.create(root, false), w.create(root+"/queue", false), w.create(root+"/members", false)}
	txn = append(txn, w.create(root+"/reserve", false), w.create(root+"/ids", false), w.create(root+"/blob", false))
	for i := range dirCount {
		txn = append(txn, w.create(w.dir(i), false))
	}
	for i := range accountCount {
		txn = append(txn, w.create(w.account(i), false))
	}
	for i := range tokenCount {
		w.tokens = append(w.tokens, fmt.Sprintf("%s/token%d", w.dir(i), i))
		txn = append(txn, w.create(w.tokens[i], false))
	}

	w.commit(w.conn, txn...)
	return w
}

func (w *historyWriter) dir(i int) string     { return fmt.Sprintf("%s/dir%d", w.root, i%dirCount) }
func (w *historyWriter) account(i int) string { return fmt.Sprintf("%s/account%d", w.dir(i), i) }

// chooseHabits selects the kinds of transaction that the writer makes.
func (w *historyWriter) chooseHabits() {
	w.habits = []func(){w.transfer, w.transfer, w.moveToken, w.pushOrPop, w.joinOrLeave}
	switch w.random.IntN(6) {
	case 0:
		w.habits = []func(){w.transfer}
	case 1:
		w.habits = append(w.habits, w.drawUnreadableID)
	case 2:
		w.habits = append(w.habits, w.writeLargeValue)
	}
}

// write commits one random transaction.
func (w *historyWriter) write() { w.habits[w.random.IntN(len(w.habits))]() }

func (w *historyWriter) states() map[string]bool { return w.history }

// drawUnreadableID advances a sequence counter without a watch event, together with a value.
func (w *historyWriter) drawUnreadableID() {
	child := w.root + "/ids/id"
	w.create(child, false)
	w.commit(w.conn, ops.CreateOp(child, nil, ops.CreateOptions{ACL: unreadable}), w.remove(child), w.add(w.account(0), 1))
}

func (w *historyWriter) writeLargeValue() {
	blob := w.znodes[w.root+"/blob"]
	blob.Data = fmt.Appendf(nil, "%-*d", w.random.IntN(100_000), len(w.history))
	w.znodes[blob.Path] = blob
	w.commit(w.conn, ops.SetOp(blob.Path, blob.Data, ops.Any), w.add(w.account(0), 1))
}

func (w *historyWriter) transfer() {
	pair := w.random.Perm(accountCount)
	amount := 1 + w.random.IntN(1000)
	w.commit(w.conn, w.add(w.account(pair[0]), -amount), w.add(w.account(pair[1]), amount))
}

// moveToken deletes a token and creates it again, possibly under the same path.
func (w *historyWriter) moveToken() {
	i := w.random.IntN(tokenCount)
	old := w.tokens[i]
	w.tokens[i] = ops.Join(w.dir(w.random.IntN(dirCount)), ops.Base(old))
	w.commit(w.conn, w.remove(old), w.create(w.tokens[i], false))
}

// pushOrPop creates or deletes a sequential znode.
func (w *historyWriter) pushOrPop() {
	if len(w.items) > 0 && w.random.IntN(2) == 0 {
		w.commit(w.conn, w.remove(w.items[0]))
		w.items = w.items[1:]
		return
	}

	prefix := w.root + "/queue/item"
	item := fmt.Sprintf("%s%010d", prefix, w.created[ops.Parent(prefix)])
	w.items = append(w.items, item)
	w.create(item, false)
	w.commit(w.conn, ops.CreateOp(prefix, w.znodes[item].Data, ops.CreateOptions{Sequential: true}))
}

// joinOrLeave creates or deletes an ephemeral znode.
func (w *historyWriter) joinOrLeave() {
	member := fmt.Sprintf("%s/members/m%010d", w.root, w.random.IntN(2))
	if _, exists := w.znodes[member]; exists {
		w.commit(w.conn, w.remove(member))
	} else {
		w.commit(w.conn, w.create(member, true))
	}
}

// closeGuestSession makes the servers delete several ephemeral znodes in one transaction.
func (w *historyWriter) closeGuestSession() {
	guest := dial(w.t, w.servers)
	first, second := w.dir(0)+"/guest", w.dir(1)+"/guest"
	w.commit(guest, w.create(first, true), w.create(second, true))

	require.NoError(w.t, guest.Close(), "closing the guest's session")
	w.remove(first)
	w.remove(second)
	w.record()
}

// lastingZnode returns a znode that is never deleted, so that an export must not miss any change to it. The reserve is
// read early, and no other write makes the export read it again.
func (w *historyWriter) lastingZnode() string {
	if w.random.IntN(3) == 0 {
		return w.account(w.random.IntN(accountCount))
	}
	return w.root + "/reserve"
}

// changeACL changes an ACL. The transfer afterwards makes a file with the old ACL a mix of states.
func (w *historyWriter) changeACL() {
	w.setACL(w.lastingZnode(), noCreate)
	w.transfer()
}

// writeWhileUnreadable changes a value without a watch event.
func (w *historyWriter) writeWhileUnreadable() {
	path := w.lastingZnode()
	w.setACL(path, unreadable)
	w.commit(w.conn, w.add(path, 1))
	w.setACL(path, nil)
	w.transfer()
}

// setACL changes an ACL on the servers and in the model. nil is the open ACL.
func (w *historyWriter) setACL(path string, acl []wire.ACL) {
	n := w.znodes[path]
	n.ACL = acl
	w.znodes[path] = n

	if acl == nil {
		acl = wire.WorldACL()
	}
	must.Get(w.conn.SetACL(w.t.Context(), path, acl, ops.Any))(w.t)
	w.record()
}

// create, remove and add change the model, and return the operation that makes the same change on the servers.

func (w *historyWriter) create(path string, ephemeral bool) ops.Op {
	data := []byte(strconv.Itoa(len(w.history)))
	w.znodes[path] = backup.Node{Path: path, Data: data, Ephemeral: ephemeral}
	w.created[ops.Parent(path)]++
	return ops.CreateOp(path, data, ops.CreateOptions{Ephemeral: ephemeral})
}

func (w *historyWriter) remove(path string) ops.Op {
	delete(w.znodes, path)
	return ops.DeleteOp(path, ops.Any)
}

func (w *historyWriter) add(path string, amount int) ops.Op {
	n := w.znodes[path]
	balance := must.Get(strconv.Atoi(string(n.Data)))(w.t)
	n.Data = []byte(strconv.Itoa(balance + amount))
	w.znodes[path] = n
	return ops.SetOp(path, n.Data, ops.Any)
}

func (w *historyWriter) commit(c *ops.Conn, txn ...ops.Op) {
	must.Get(c.Multi(w.t.Context(), txn))(w.t)
	w.record()
}

// record adds the model's state to the history.
func (w *historyWriter) record() {
	hasChild := make(map[string]bool)
	hasSequentialChild := make(map[string]bool)
	for path := range w.znodes {
		hasChild[ops.Parent(path)] = true
		if sequence.HasSuffix(path) {
			hasSequentialChild[ops.Parent(path)] = true
		}
	}

	var state []backup.Node
	for _, n := range w.znodes {
		if !hasChild[n.Path] || hasSequentialChild[n.Path] {
			n.Sequence = w.created[n.Path]
		}
		if w.ephemerals || !n.Ephemeral {
			state = append(state, n)
		}
	}
	w.history[describeNodes(state)] = true
}
