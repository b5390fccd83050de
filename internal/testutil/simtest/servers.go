package simtest

import (
	"encoding/binary"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/wire"
)

// Feature is something that not all kinds of server have. A scenario that depends on one passes it to [Run].
type Feature string

// The features that scenarios need and an imitated server lacks.
const (
	Containers        Feature = "container znodes"
	EphemeralLists    Feature = "getEphemerals"
	HiddenEvents      Feature = "servers that withhold the events of unreadable znodes"
	MultiRead         Feature = "multiRead"
	PersistentWatches Feature = "persistent watches"
	ResumableSessions Feature = "resumable sessions"
)

// serverKind is a kind of server that the links of the processes imitate. The operator always has all features.
type serverKind struct {
	name       string // the value of SIM_SERVER
	lacks      []Feature
	unknownOps []wire.Op
}

var (
	currentZooKeeper = &serverKind{name: "zookeeper"}

	keeper = &serverKind{
		name:  "keeper",
		lacks: []Feature{Containers, EphemeralLists, HiddenEvents, ResumableSessions},
		unknownOps: []wire.Op{
			wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL,
			wire.OpGetAllChildrenNumber, wire.OpGetEphemerals, wire.OpWhoAmI,
		},
	}

	zooKeeper35 = &serverKind{
		name:       "3.5",
		lacks:      []Feature{EphemeralLists, HiddenEvents, MultiRead, PersistentWatches},
		unknownOps: []wire.Op{wire.OpMultiRead, wire.OpAddWatch, wire.OpGetAllChildrenNumber, wire.OpGetEphemerals, wire.OpWhoAmI},
	}
)

// serverKinds returns the kinds of server that have the features, and that SIM_SERVER allows. It skips the test if
// there are none.
func serverKinds(t *testing.T, needs []Feature) []*serverKind {
	t.Helper()
	kinds := []*serverKind{currentZooKeeper, keeper, zooKeeper35}

	if name := os.Getenv("SIM_SERVER"); name != "" {
		kinds = slices.DeleteFunc(kinds, func(k *serverKind) bool { return k.name != name })
		if len(kinds) == 0 {
			t.Fatalf("SIM_SERVER is %q, want zookeeper, keeper or 3.5", name)
		}
	}

	for _, feature := range needs {
		kinds = slices.DeleteFunc(kinds, func(k *serverKind) bool { return slices.Contains(k.lacks, feature) })
		if len(kinds) == 0 {
			t.Skipf("the scenario needs %s", feature)
		}
	}
	return kinds
}

// kindForSeed lets consecutive seeds take turns at the kinds of server. Seed 1 gets the first.
func kindForSeed(kinds []*serverKind, seed uint64) *serverKind {
	n := uint64(len(kinds))
	return kinds[(seed+n-1)%n]
}

// keeperFlags is the value of /keeper/feature_flags since ClickHouse Keeper 26.10.
const keeperFlags = "\xff\x73\x80"

// unknownOp is an operation code to which the embedded server replies as ZooKeeper 3.5 does to a newer operation: it
// answers "unimplemented" and closes the connection.
const unknownOp = 9999

// imitation rewrites the frames of one connection, so that the embedded server looks like another kind.
type imitation struct {
	kind      *serverKind
	flagReads sync.Map // the set of xids of the reads of Keeper's feature flags
}

// request returns the frame that the server receives instead of a request.
func (m *imitation) request(frame []byte) []byte {
	xid, op := int32At(frame, 4), wire.Op(int32At(frame, 8))
	if slices.Contains(m.kind.unknownOps, op) {
		frame = slices.Clone(frame)
		binary.BigEndian.PutUint32(frame[8:], unknownOp)
		return frame
	}
	if m.kind != keeper || (op != wire.OpExists && op != wire.OpGetData) {
		return frame
	}

	// Keeper's own znodes do not exist, so read one that does.
	d := wire.NewDecoder(frame[12:])
	switch d.String() {
	case "/keeper/feature_flags":
		m.flagReads.Store(xid, true)
	case "/keeper/api_version":
	default:
		return frame
	}
	return wire.Frame(&wire.RequestHeader{Xid: xid, Op: op}, &wire.PathWatchRequest{Path: "/zookeeper"})
}

// reply returns the frame that the client receives instead of a reply.
func (m *imitation) reply(frame []byte) []byte {
	if _, readsFlags := m.flagReads.LoadAndDelete(int32At(frame, 4)); !readsFlags {
		return frame
	}

	var header wire.ReplyHeader
	d := wire.NewDecoder(frame[4:])
	header.Decode(&d)
	return wire.Frame(&header, &wire.GetDataResponse{Data: []byte(keeperFlags)})
}

// grant returns the frame that the client receives instead of the response to its connect request. Keeper's sessions
// have no password, so they cannot be resumed. After a lost connection, their znodes remain until they expire.
func (m *imitation) grant(frame []byte) []byte {
	if m.kind != keeper {
		return frame
	}

	var granted wire.ConnectResponse
	d := wire.NewDecoder(frame[4:])
	granted.Decode(&d)
	granted.Password = make([]byte, wire.PasswordLen)
	return wire.Frame(&granted)
}
