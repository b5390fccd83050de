package backup_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/internal/sequence"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestStableExportIsAStateOfTheWritersHistory exports a subtree while a seeded writer changes it, from a server with a
// low multiRead limit. A file that is called stable must equal the subtree after one of the writer's transactions.
// BACKUP_SEEDS sets the number of seeds.
func TestStableExportIsAStateOfTheWritersHistory(t *testing.T) {
	testkind.Embedded(t, "it configures the server's multiRead limit")

	addr := clustertest.Embedded(t, 1, func(c *server.Config) { c.MaxMultiReadOps = 3 })
	checkSeeds(t, clustertest.EnvInt(t, "BACKUP_SEEDS", 60), []string{addr}, nil)
}

// TestStableExportIsAStateOfTheWritersHistoryOnThreeServers adds followers and leader changes to the test above.
func TestStableExportIsAStateOfTheWritersHistoryOnThreeServers(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)

	zk := clustertest.New(t, clustertest.Size(3))
	checkSeeds(t, clustertest.EnvInt(t, "BACKUP_SEEDS", 24), zk.Addresses(), func(t *testing.T) { zk.For(t).Restart("leader") })
}

// disturbance is a rare event that happens once during the export of a seed.
type disturbance struct {
	name string
	do   func(*testing.T, *historyWriter, *steppedExport)
}

func disturbances(changeLeader func(*testing.T)) []disturbance {
	all := []disturbance{
		{"only writes", func(*testing.T, *historyWriter, *steppedExport) {}},
		{"ACL change", func(_ *testing.T, w *historyWriter, _ *steppedExport) { w.changeACL() }},
		{"hidden write", func(_ *testing.T, w *historyWriter, _ *steppedExport) { w.writeWhileUnreadable() }},
		{"closed session", func(_ *testing.T, w *historyWriter, _ *steppedExport) { w.closeGuestSession() }},
		{"disconnection", func(_ *testing.T, _ *historyWriter, e *steppedExport) { e.proxy.Sever() }},
		{"refused multiRead", func(_ *testing.T, _ *historyWriter, e *steppedExport) {
			e.proxy.Refuse(wire.OpMultiRead, wire.CodeBadArguments)
		}},
	}
	if changeLeader == nil {
		return all
	}

	return append(all, disturbance{"leader change", func(t *testing.T, w *historyWriter, _ *steppedExport) {
		changeLeader(t)
		testwait.Until(t, "the writer has reconnected", func() bool { return w.conn.Sync(t.Context(), "/") == nil })
	}})
}

// checkSeeds runs one export for each seed. changeLeader may be nil.
func checkSeeds(t *testing.T, seeds int, servers []string, changeLeader func(*testing.T)) {
	all := disturbances(changeLeader)
	ran, stable := 0, 0
	for seed := range seeds {
		d := all[seed%len(all)]
		t.Run(fmt.Sprintf("seed %d, %s", seed, d.name), func(t *testing.T) {
			ran++
			if checkSeed(t, seed, servers, d) {
				stable++
			}
		})
	}

	t.Logf("%d of %d exports were stable", stable, ran)
	assert.GreaterOrEqual(t, stable, ran/3, "stable exports among %d", ran)
}

// checkSeed exports a new subtree, compares the file with the history, and reports whether the file is stable.
func checkSeed(t *testing.T, seed int, servers []string, d disturbance) bool {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	e := newSteppedExport(t, servers[random.IntN(len(servers))])
	e.opts.Ephemerals = random.IntN(2) == 0
	w := newHistoryWriter(t, random, strings.Join(servers, ","), fmt.Sprint("/seed", seed), e.opts.Ephemerals)

	// A write causes about six more reads, so the export can catch up with one write in eight requests.
	const requestsPerWrite = 8
	untilDisturbance := 1 + random.IntN(3*len(w.znodes))
	file, summary, err := e.run(t, w.root, w.conn.Seen(), func(heldRequest) {
		untilDisturbance--
		if untilDisturbance == 0 {
			d.do(t, w, e)
		}
		if random.IntN(requestsPerWrite) == 0 {
			w.write()
		}
	})

	// A read may reach the server just as the writer has made its znode unreadable.
	if d.name == "hidden write" && summary.Denied > 0 {
		assert.False(t, summary.Stable, "whether an export with an unreadable znode is stable")
		return false
	}
	require.NoError(t, err, "Export")

	if got := describeNodes(nodes(t, file)); summary.Stable && !w.history[got] {
		t.Errorf("the file is marked stable, but equals none of the writer's %d states:\n%s", len(w.history), got)
	}
	return summary.Stable
}

// describeNodes returns everything that an export records about its znodes, as comparable text.
func describeNodes(all []backup.Node) string {
	var lines []string
	for _, n := range all {
		lines = append(lines, fmt.Sprintf("%s %q acl=%v ephemeral=%t %+v", n.Path, n.Data, n.ACL, n.Ephemeral, n.Counters))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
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

	txn := []ops.Op{w.create(root, false), w.create(root+"/queue", false), w.create(root+"/members", false)}
	txn = append(txn, w.create(root+"/reserve", false))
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

// write commits one random transaction.
func (w *historyWriter) write() {
	writes := []func(){w.transfer, w.transfer, w.moveToken, w.pushOrPop, w.joinOrLeave}
	writes[w.random.IntN(len(writes))]()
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
