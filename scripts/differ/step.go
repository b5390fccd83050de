package differ

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// Pseudo-opcodes for steps that are not plain requests, and the number of clients and servers in a sequence.
const (
	opMove           wire.Op = -100 // the client resumes its session on another server
	opRestoreWatches wire.Op = -101 // the client sends setWatches2 with the zxid of an earlier write
	clientCount              = 3
	serverCount              = 3
	rootSize                 = len(root)
)

// root is a placeholder for a run's private root znode. The real path has the same length, so it can be
// substituted in encoded requests.
const root = "/d-00000000"

// step is one action by one client, usually a request.
type step struct {
	client        int
	op            wire.Op
	record        wire.Record
	server        int // for opMove: index of the target server
	lastSeenWrite int // for opRestoreWatches: index of the last write that the client claims to have seen
}

// String describes the step in enough detail to reproduce it.
func (s step) String() string {
	who := fmt.Sprintf("client %d: ", s.client)
	switch s.op {
	case opMove:
		return who + fmt.Sprintf("moves to server %d", s.server+1)
	case opRestoreWatches:
		return who + fmt.Sprintf("setWatches2 since write %d %+v", s.lastSeenWrite, s.record)
	}
	return who + describe(s.op, s.record)
}

// describe returns a short description of a request.
func describe(op wire.Op, r wire.Record) string {
	switch r := r.(type) {
	case nil:
		return op.String()
	case *wire.CreateRequest:
		return fmt.Sprintf("%v %q %s flags %d %+v", op, r.Path, formatData(r.Data), r.Flags, r.ACL)
	case *wire.CreateTTLRequest:
		return fmt.Sprintf("%s ttl %d", describe(op, &r.CreateRequest), r.TTL)
	case *wire.SetDataRequest:
		return fmt.Sprintf("%v %q %s version %d", op, r.Path, formatData(r.Data), r.Version)
	case *wire.AuthRequest:
		return fmt.Sprintf("%v %s %q", op, r.Scheme, r.Auth)
	case *wire.MultiRequest:
		parts := make([]string, len(r.Ops))
		for i, one := range r.Ops {
			parts[i] = describe(asSingleRequest(one))
		}
		return fmt.Sprintf("%v [%s]", op, strings.Join(parts, "; "))
	}
	return fmt.Sprintf("%v %+v", op, r)
}

// sequence is the list of steps that both ensembles run.
type sequence struct {
	initialServers [clientCount]int // the server that each client begins on
	steps          []step
	runsAlone      bool
}

func (s sequence) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "clients 0 to %d begin on servers", clientCount-1)
	for _, home := range s.initialServers {
		fmt.Fprintf(&b, " %d", home+1)
	}
	for i, st := range s.steps {
		fmt.Fprintf(&b, "\n%3d %v", i, st)
	}
	return b.String()
}
