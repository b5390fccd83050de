package znode_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// copyACLs has the kinds of ACL in [TestCopyMatrix].
var copyACLs = func() map[byte][]ops.ACL {
	user := func(name string, perms ops.Perm) ops.ACL {
		return ops.ACL{Perms: perms, Scheme: "digest", ID: ops.DigestID(name, "pw")}
	}
	admin, dev := user("admin", wire.PermAll), user("dev", wire.PermAll&^wire.PermAdmin)
	world := wire.WorldACL()[0]

	return map[byte][]ops.ACL{
		'O': {world},                                                             // open
		'E': {world, admin},                                                      // open, with a further entry
		'R': {admin, dev, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}, // readable by every client
		'P': {admin, dev},                                                        // private
		'D': {admin, dev, user("ops", wire.PermRead)},                            // private, and only at the destination
		'A': {admin},                                                             // private, from --default-acl
	}
}()

// znodeState is what the matrix knows of a znode.
type znodeState struct {
	kind  byte // a key of copyACLs, or '?'
	value string

	czxid, mzxid, pzxid int64
	aversion            int32
}

func (z znodeState) isOpen() bool     { return z.kind == 'O' || z.kind == 'E' }
func (z znodeState) isReadable() bool { return z.isOpen() || z.kind == 'R' }

// znodeStates holds znodes by path.
type znodeStates map[string]znodeState

// below returns the subtree at root, with relative paths.
func (s znodeStates) below(root string) znodeStates {
	subtree := make(znodeStates)
	for p, z := range s {
		if isWithin(p, root) {
			subtree[strings.TrimSuffix(p[len(strings.TrimSuffix(root, "/")):], "/")] = z
		}
	}
	return subtree
}

// contents returns only the ACLs and values.
func (s znodeStates) contents() znodeStates {
	contents := make(znodeStates)
	for p, z := range s {
		contents[p] = znodeState{kind: z.kind, value: z.value}
	}
	return contents
}

func isWithin(path, root string) bool {
	return path == root || strings.HasPrefix(path, strings.TrimSuffix(root, "/")+"/")
}

// withoutChroot returns a full path as a connection with the chroot sees it.
func withoutChroot(path, chroot string) string {
	return "/" + strings.TrimPrefix(path[len(chroot):], "/")
}

// copyEnsemble is an ensemble whose znodes the matrix replaces for each cell.
type copyEnsemble struct {
	servers string
	admin   *ops.Conn
}

func startCopyEnsemble(t *testing.T) *copyEnsemble {
	e := &copyEnsemble{servers: clustertest.Start(t, 1)}
	e.admin = dialAs(t, e.servers, "admin", ops.Config{})
	t.Cleanup(func() { e.reset(t, nil) }) // other tests may reuse the servers
	return e
}

func dialAs(t *testing.T, servers, user string, cfg ops.Config) *ops.Conn {
	cfg.Servers = []string{servers}
	cfg.SessionTimeout = testwait.SessionTimeout
	cfg.ConnectTimeout = testwait.Timeout
	if user != "anonymous" {
		cfg.Auth = []ops.Auth{{Scheme: "digest", Data: []byte(user + ":pw")}}
	}

	c := must.Get(ops.Dial(context.WithoutCancel(t.Context()), cfg))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// read returns all znodes, apart from those of the servers.
func (e *copyEnsemble) read(t *testing.T) znodeStates {
	znodes := make(znodeStates)
	for v, err := range e.admin.Scan(context.WithoutCancel(t.Context()), "/", ops.ScanOptions{Data: true, ACL: true}) {
		require.NoError(t, err, "reading the ensemble")
		require.NoError(t, v.Err, "reading %s", v.Path)
		if !e.admin.IsReserved(v.Path) {
			znodes[v.Path] = znodeState{kindOfACL(v.ACL), string(v.Data), v.Stat.Czxid, v.Stat.Mzxid, v.Stat.Pzxid, v.Stat.Aversion}
		}
	}
	return znodes
}

func kindOfACL(acl []ops.ACL) byte {
	for kind, known := range copyACLs {
		if len(acl) == len(known) && !slices.ContainsFunc(acl, func(e ops.ACL) bool { return !slices.Contains(known, e) }) {
			return kind
		}
	}
	return '?'
}

// reset replaces all znodes. "/" is open unless znodes has it.
func (e *copyEnsemble) reset(t *testing.T, znodes znodeStates) {
	ctx := context.WithoutCancel(t.Context())
	old := e.read(t)

	var txn []ops.Op
	for _, p := range slices.Backward(slices.Sorted(maps.Keys(old))[1:]) {
		txn = append(txn, ops.DeleteOp(p, ops.Any))
	}
	for _, p := range slices.Sorted(maps.Keys(znodes)) {
		if p != "/" {
			txn = append(txn, ops.CreateOp(p, []byte(znodes[p].value), ops.CreateOptions{ACL: copyACLs[znodes[p].kind]}))
		}
	}
	if old["/"].value != "" {
		txn = append(txn, ops.SetOp("/", []byte{}, ops.Any))
	}
	if len(txn) > 0 {
		must.Get(e.admin.Multi(ctx, txn))(t)
	}

	root := byte('O')
	if z, ok := znodes["/"]; ok {
		root = z.kind
	}
	if old["/"].kind != root {
		must.Get(e.admin.SetACL(ctx, "/", copyACLs[root], ops.Any))(t)
	}
}
