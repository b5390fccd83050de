package differ

import (
	"math/rand/v2"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// Digest credentials. superuserAuth is the superuser's USER:PASSWORD on both ensembles. The others are the
// ACL IDs of the superuser and of an ordinary user, ann.
const (
	superuserAuth = "super:secret"
	superDigest   = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
	annsDigest    = "ann:i9V/d2HTT0sehGWzvQcFNipywIQ="
)

// quotaPath is the path of the quota for the sequence's root znode.
const quotaPath = "/zookeeper/quota" + root

// generator generates the random steps of a sequence, which both ensembles then run.
type generator struct {
	*rand.Rand
	isZK38                         bool
	oneShot, persistent, recursive bool // watch types that the sequence may use
}

// newSequence generates the sequence of steps for a seed and a sequence number. If isZK38 is true, it avoids
// behaviour in which ZooKeeper 3.8 differs from 3.9.
func newSequence(seed, number uint64, isZK38 bool) sequence {
	m := generator{Rand: rand.New(rand.NewPCG(seed, number)), isZK38: isZK38, oneShot: true, persistent: true, recursive: true}
	if isZK38 { // before 3.9, a client's new watch on a path replaced its watches of other types
		kind := m.IntN(4)
		m.oneShot = kind < 2
		m.persistent = kind == 2
		m.recursive = kind == 3
	}

	s := sequence{runsAlone: number%20 == 0}
	for i := range s.initialServers {
		s.initialServers[i] = m.IntN(serverCount)
	}

	s.steps = append(s.steps, step{op: wire.OpCreate, record: &wire.CreateRequest{Path: root, ACL: wire.WorldACL()}})
	if m.IntN(8) == 0 {
		s.steps = append(s.steps, m.setQuotaStep())
	}
	for range 10 + m.IntN(60) {
		s.steps = append(s.steps, m.step())
	}
	return s
}

// pick returns a random element of all.
func pick[T any](m generator, all ...T) T { return all[m.IntN(len(all))] }

// path returns a random path from a small set, so that steps often touch the same znodes. Occasionally it
// returns an invalid path or a system path.
func (g generator) path() string {
	if g.IntN(25) == 0 {
		return pick(g, "", "x", root+"/", root+"//a", root+"/a/", root+"/.", root+"/a/..", root+"/\x01", root+"/\u009f", root+"/\uf8ff", root+"/a\x00b",
			"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config")
	}
	return root + pick(g, "", "/a", "/a", "/a", "/b", "/b", "/a/a", "/a/a", "/a/b", "/b/a", "/a/a/a", "/c d", "/é",
		"/0000000000", "/s0000000000", "/s0000000001", "/a/s0000000001", "/a/s0000000002")
}

// privatePath is like path, but excludes the znodes that all sequences share, whose Stat a concurrent
// sequence could change.
func (g generator) privatePath() string {
	for {
		if p := g.path(); p != "/" && p != "/zookeeper" && p != "/zookeeper/quota" && p != "/zookeeper/config" && p != "" {
			return p
		}
	}
}

func (g generator) data() []byte {
	return pick(g, nil, []byte{}, []byte("x"), []byte("some text"), slices.Repeat([]byte("y"), 40))
}

func (g generator) version() int32 { return pick[int32](g, -1, -1, -1, 0, 0, 1, 2, 7, -2) }

// acl returns a random ACL. Before 3.8.4 and 3.9.2, watchers received events for unreadable znodes, so for
// older servers the ACL always lets everyone read.
func (g generator) acl() []wire.ACL {
	if g.IntN(3) > 0 {
		return wire.WorldACL()
	}
	perms := pick(g, wire.PermAll, wire.PermAll, wire.PermRead, wire.PermRead|wire.PermWrite|wire.PermAdmin, wire.PermCreate|wire.PermDelete, 0)
	one := pick(g, wire.ACL{Perms: perms, Scheme: "world", ID: "anyone"}, wire.ACL{Perms: perms, Scheme: "auth"}, wire.ACL{Perms: perms, Scheme: "digest", ID: annsDigest},
		wire.ACL{Perms: perms, Scheme: "ip", ID: "127.0.0.0/8"}, wire.ACL{Perms: perms, Scheme: "ip", ID: "10.0.0.1"}, wire.ACL{Perms: perms, Scheme: "digest", ID: "x"},
		wire.ACL{Perms: perms, Scheme: "world", ID: "x"}, wire.ACL{Perms: perms, Scheme: "nobody", ID: "x"})
	if g.isZK38 {
		return []wire.ACL{one, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	}
	return pick(g, []wire.ACL{one}, []wire.ACL{one}, []wire.ACL{one, one}, []wire.ACL{one, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}, nil)
}

func (g generator) create() (wire.Op, wire.CreateRequest, int64) {
	r := wire.CreateRequest{Path: g.path(), Data: g.data(), ACL: g.acl()}
	op := pick(g, wire.OpCreate, wire.OpCreate, wire.OpCreate, wire.OpCreate2, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL)
	switch op {
	case wire.OpCreateContainer:
		r.Flags = wire.FlagContainer
	case wire.OpCreateTTL:
		r.Flags = pick(g, wire.FlagTTL, wire.FlagTTLSeq)
	default:
		r.Flags = pick(g, 0, 0, 0, wire.FlagEphemeral, wire.FlagSequential, wire.FlagEphemeral|wire.FlagSequential)
	}

	if g.IntN(40) == 0 {
		r.Flags = pick[int32](g, 0, 1, 2, 3, 4, 5, 6, 7, -1)
	}
	if r.Flags == wire.FlagSequential || r.Flags == wire.FlagTTLSeq || r.Flags == wire.FlagEphemeral|wire.FlagSequential {
		r.Path = root + pick(g, "/", "/s", "/a/s")
	}

	ttl := pick[int64](g, 1<<39, 1<<39, 1<<39, 1<<39, 0, -1, 1<<40)
	if op == wire.OpCreateTTL && r.Flags != wire.FlagTTL && r.Flags != wire.FlagTTLSeq {
		ttl = max(ttl, 0) // otherwise Apache's servers would log a transaction that they cannot apply
	}
	return op, r, ttl
}

// writeOp returns a random create, setData or delete, to be sent alone or in a multi.
func (g generator) writeOp() wire.MultiOp {
	switch g.IntN(10) {
	case 0, 1, 2, 3, 4:
		op, r, ttl := g.create()
		return wire.MultiOp{Op: op, Create: r, TTL: ttl}
	case 5, 6:
		return wire.MultiOp{Op: wire.OpSetData, Path: g.privatePath(), Data: g.data(), Version: g.version()}
	}
	return wire.MultiOp{Op: wire.OpDelete, Path: g.path(), Version: g.version()}
}

// multi returns a random multi request. For ZooKeeper 3.8 it avoids creates whose opcode contradicts their
// flags, because before 3.8.2 only the flags determined the kind of znode.
func (g generator) multi() wire.Record {
	var r wire.MultiRequest
	for range g.IntN(6) {
		op := g.writeOp()
		for g.isZK38 && !opMatchesFlags(op) {
			op = g.writeOp()
		}
		if g.IntN(6) == 0 {
			op = wire.MultiOp{Op: wire.OpCheck, Path: g.path(), Version: g.version()}
		}
		r.Ops = append(r.Ops, op)
	}
	return &r
}

// opMatchesFlags reports whether the opcode of an operation in a multi matches its flags.
func opMatchesFlags(op wire.MultiOp) bool {
	switch op.Op {
	case wire.OpCreate, wire.OpCreate2:
		return op.Create.Flags >= 0 && op.Create.Flags <= wire.FlagContainer
	case wire.OpCreateContainer:
		return op.Create.Flags == wire.FlagContainer
	}
	return true
}

func (g generator) multiRead() wire.Record {
	var r wire.MultiRequest
	for range g.IntN(5) {
		r.Ops = append(r.Ops, wire.MultiOp{Op: pick(g, wire.OpGetData, wire.OpGetChildren), Path: g.privatePath()})
	}
	return &r
}

// setQuotaStep returns a step that sets a random quota on the sequence's root, by creating the same znodes as
// zkCli.sh.
func (g generator) setQuotaStep() step {
	one := func(path, data string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, Data: []byte(data), ACL: wire.WorldACL()}}
	}
	return step{client: g.IntN(clientCount), op: wire.OpMulti, record: &wire.MultiRequest{Ops: []wire.MultiOp{
		one(quotaPath, ""), one(quotaPath+"/zookeeper_limits", g.quotaLimits()), one(quotaPath+"/zookeeper_stats", "count=1,bytes=0")}}}
}

func (g generator) quotaLimits() string {
	return pick(g, "count=5,bytes=50", "count=-1,bytes=-1=;byteHardLimit=60;countHardLimit=-1", "count=4,bytes=-1=;byteHardLimit=-1;countHardLimit=6", "count=3,bytes=30=;byteHardLimit=90;countHardLimit=5")
}

func (g generator) step() step {
	s := step{client: g.IntN(clientCount)}
	watch := g.oneShot && g.IntN(2) == 0
	switch n := g.IntN(100); {
	case n < 40:
		s.op, s.record = asSingleRequest(g.writeOp())
	case n < 50:
		s.op, s.record = wire.OpMulti, g.multi()
	case n < 70:
		s.op = pick(g, wire.OpExists, wire.OpGetData, wire.OpGetChildren, wire.OpGetChildren2)
		s.record = &wire.PathWatchRequest{Path: g.privatePath(), Watch: watch}
	case n < 74:
		s.op, s.record = wire.OpSetACL, &wire.SetACLRequest{Path: g.privatePath(), ACL: g.acl(), Version: g.version()}
	case n < 77 && g.persistent:
		s.op, s.record = wire.OpAddWatch, &wire.AddWatchRequest{Path: g.privatePath(), Mode: wire.WatchPersistent}
	case n < 79 && g.recursive:
		s.op, s.record = wire.OpAddWatch, &wire.AddWatchRequest{Path: g.privatePath(), Mode: wire.WatchRecursive}
	case n < 82 && !g.isZK38: // skipped for 3.8.0, whose result also depends on other clients' watches and other watch types
		s.op, s.record = pick(g, wire.OpRemoveWatches, wire.OpCheckWatches), &wire.WatchesRequest{Path: g.privatePath(), Type: wire.WatcherType(1 + g.IntN(3))}
	case n < 84:
		s.op, s.record = opRestoreWatches, g.watches()
		s.lastSeenWrite = g.IntN(15)
	case n < 88:
		s.op, s.server = opMove, g.IntN(serverCount)
	case n < 90:
		s.op = wire.OpCloseSession
	case n < 92:
		s.op, s.record = wire.OpAuth, &wire.AuthRequest{Scheme: pick(g, "digest", "digest", "digest", "digest", "ip", "nobody"), Auth: []byte(pick(g, "ann:a", "ann:a", "bob:b", superuserAuth))}
	case n < 93:
		s.op, s.record = wire.OpMultiRead, g.multiRead()
	case n < 94 && g.IntN(4) == 0:
		s.op = pick(g, wire.Op(500), wire.OpReconfig)
		if s.op == wire.OpReconfig {
			s.record = &wire.ReconfigRequest{Leaving: "3", Config: -1}
		}
	default:
		s.op, s.record = g.uncommonRequest()
	}
	return s
}

// asSingleRequest converts an operation of a multi to a request of its own.
func asSingleRequest(c wire.MultiOp) (wire.Op, wire.Record) {
	switch c.Op {
	case wire.OpSetData:
		return c.Op, &wire.SetDataRequest{Path: c.Path, Data: c.Data, Version: c.Version}
	case wire.OpDelete:
		return c.Op, &wire.DeleteRequest{Path: c.Path, Version: c.Version}
	case wire.OpCreateTTL:
		return c.Op, &wire.CreateTTLRequest{CreateRequest: c.Create, TTL: c.TTL}
	}
	if c.Op == wire.OpCheck || c.Op == wire.OpGetData || c.Op == wire.OpGetChildren { // only for display; these parts of a multi are never sent alone
		return c.Op, &wire.CheckRequest{Path: c.Path, Version: c.Version}
	}
	return c.Op, &c.Create
}

// watches returns a random setWatches2 request. It avoids paths that other sequences change.
func (g generator) watches() wire.Record {
	some := func(kind bool) []string {
		var all []string
		for range g.IntN(3) {
			if kind {
				all = append(all, g.privatePath())
			}
		}
		return all
	}
	return &wire.SetWatches2{Data: some(g.oneShot), Exist: some(g.oneShot), Child: some(g.oneShot),
		Persistent: some(g.persistent), Recursive: some(g.recursive)}
}

func (g generator) uncommonRequest() (wire.Op, wire.Record) {
	path := &wire.PathRequest{Path: g.privatePath()}
	switch op := pick(g, wire.OpGetACL, wire.OpGetACL, wire.OpSync, wire.OpPing, wire.OpGetEphemerals, wire.OpGetAllChildrenNumber, wire.OpWhoAmI, wire.OpGetData, wire.OpSetData); op {
	case wire.OpPing, wire.OpWhoAmI:
		return op, nil
	case wire.OpGetEphemerals:
		return op, &wire.PathRequest{Path: pick(g, "", "/", root, root+"/a")}
	case wire.OpGetData: // read the quota's usage statistics
		return op, &wire.PathWatchRequest{Path: quotaPath + "/zookeeper_stats"}
	case wire.OpSetData:
		return op, &wire.SetDataRequest{Path: quotaPath + "/zookeeper_limits", Data: []byte(g.quotaLimits()), Version: -1}
	default:
		return op, path
	}
}
