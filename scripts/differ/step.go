package differ

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/ops/wire"
)

// The steps that are no requests.
const (
	opMove   wire.Op = -100 // the client goes to another server with its session
	opRearm  wire.Op = -101 // setWatches2, relative to an earlier write of the sequence
	clients          = 3
	servers          = 3
	rootSize         = len(root)
)

// root stands in every step for the znode that a run has for itself, whose name is as
// long.
const root = "/d-00000000"

// step is one step of a sequence.
type step struct {
	client int
	op     wire.Op
	record wire.Record
	server int // opMove: where to
	since  int // opRearm: the write after which the client missed everything, counted from 0
}

// String shows the step so that a reader can do it again.
func (s step) String() string {
	who := fmt.Sprintf("client %d: ", s.client)
	switch s.op {
	case opMove:
		return who + fmt.Sprintf("moves to server %d", s.server+1)
	case opRearm:
		return who + fmt.Sprintf("setWatches2 since write %d %+v", s.since, s.record)
	}
	return who + describe(s.op, s.record)
}

// describe shows a request in short.
func describe(op wire.Op, r wire.Record) string {
	switch r := r.(type) {
	case nil:
		return op.String()
	case *wire.CreateRequest:
		return fmt.Sprintf("%v %q %s flags %d %+v", op, r.Path, data(r.Data), r.Flags, r.ACL)
	case *wire.CreateTTLRequest:
		return fmt.Sprintf("%s ttl %d", describe(op, &r.CreateRequest), r.TTL)
	case *wire.SetDataRequest:
		return fmt.Sprintf("%v %q %s version %d", op, r.Path, data(r.Data), r.Version)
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
	homes [clients]int // the server that each client begins on
	steps []step
	alone bool
}

func (s sequence) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "clients 0 to %d begin on servers", clients-1)
	for _, home := range s.homes {
		fmt.Fprintf(&b, " %d", home+1)
	}
	for i, st := range s.steps {
		fmt.Fprintf(&b, "\n%3d %v", i, st)
	}
	return b.String()
}
