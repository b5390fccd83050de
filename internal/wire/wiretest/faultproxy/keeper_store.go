package faultproxy

import (
	"path"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// keeperStore imitates how ClickHouse Keeper stores ACLs and counts cversion. It follows the releases from
// July 2025 to September 2026, which drop world:anyone:cdrwa even from a longer list.
type keeperStore struct {
	mu          sync.Mutex
	childWrites map[string]int32 // number of setData calls on each znode's children, which Keeper includes in cversion
}

// keeperACL returns the ZooKeeper equivalent of the ACL that Keeper would store. If Keeper would reject the
// ACL, the result is empty, so that ZooKeeper rejects it too.
func keeperACL(acl []wire.ACL) []wire.ACL {
	known := slices.DeleteFunc(slices.Clone(acl), func(e wire.ACL) bool {
		return e.Scheme != "digest" && e.Scheme != "auth" && (e.Scheme != "world" || e.ID != "anyone")
	})
	if len(known) == 0 && len(acl) > 0 {
		return nil
	}
	if stored := slices.DeleteFunc(known, func(e wire.ACL) bool { return e == wire.WorldACL()[0] }); len(stored) > 0 {
		return stored
	}
	return wire.WorldACL()
}

// rewriteRequest rewrites the ACLs in a request, and the ACL and Stat in its reply.
func (k *keeperStore) rewriteRequest(r Request) Fate {
	fate := Fate{Rewrite: func(body []byte) []byte { return k.rewriteReply(r, body) }}
	d := wire.NewDecoder(r.body)
	switch r.Op {
	case wire.OpCreate:
		var create wire.CreateRequest
		create.Decode(&d)
		create.ACL = keeperACL(create.ACL)
		fate.substitute = &relay.Substitute{Op: r.Op, Body: &create}
	case wire.OpSetACL:
		var set wire.SetACLRequest
		set.Decode(&d)
		set.ACL = keeperACL(set.ACL)
		fate.substitute = &relay.Substitute{Op: r.Op, Body: &set}
	case wire.OpMulti:
		txn := slices.Clone(r.Ops)
		for i := range txn {
			txn[i].Create.ACL = keeperACL(txn[i].Create.ACL)
		}
		fate.substitute = &relay.Substitute{Op: r.Op, Body: &wire.MultiRequest{Ops: txn}}
	}
	return fate
}

const statSize = 68

func (k *keeperStore) rewriteReply(r Request, body []byte) []byte {
	if len(body) == 0 { // the request failed, or has no result
		return body
	}

	var stat wire.Stat
	switch r.Op {
	case wire.OpMulti:
		return k.rewriteMultiReply(r.Ops, body)
	case wire.OpCreate:
		d := wire.NewDecoder(body)
		k.observe(r.Op, d.String(), &stat)
	case wire.OpExists, wire.OpGetData, wire.OpSetData, wire.OpGetACL, wire.OpSetACL, wire.OpGetChildren2:
		// These replies end with a Stat.
		head := slices.Clone(body[:len(body)-statSize])
		d := wire.NewDecoder(body[len(head):])
		stat.Decode(&d)
		k.observe(r.Op, r.Path, &stat)
		if r.Op == wire.OpGetACL && slices.Equal(head, wire.AppendACLs(nil, wire.WorldACL())) {
			head = wire.AppendInt32(nil, 0)
		}
		return stat.Append(head)
	}
	return body
}

func (k *keeperStore) rewriteMultiReply(txn []wire.MultiOp, body []byte) []byte {
	var reply wire.MultiResponse
	d := wire.NewDecoder(body)
	reply.Decode(&d)
	if d.Err() != nil || len(reply.Results) != len(txn) {
		return body
	}

	for i := range txn {
		result, znode := &reply.Results[i], txn[i].Path
		if result.Op == wire.OpCreate {
			znode = result.Path
		}
		k.observe(result.Op, znode, &result.Stat)
	}
	return reply.Append(nil)
}

// observe records a successful operation and adjusts the Stat of its znode.
func (k *keeperStore) observe(op wire.Op, znode string, stat *wire.Stat) {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case op == wire.OpCreate:
		delete(k.childWrites, znode)
	case op == wire.OpSetData && znode != "/":
		k.childWrites[path.Dir(znode)]++
	}
	stat.Cversion += k.childWrites[znode]
}
