//go:build linux || darwin

package costtest

import (
	"bytes"
	"context"
	"fmt"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// This file has the clients and scenarios for operations on whole subtrees.

// importZnodes imports 20 parents with 500 children each.
func importZnodes(ctx context.Context, _ member, c *ops.Conn) error {
	var file bytes.Buffer
	fmt.Fprintf(&file, `{"format":"zooctl-export/1","root":%q}`+"\n", root)
	add := func(path string) { fmt.Fprintf(&file, `{"path":%q,"data":"value"}`+"\n", path) }

	add(root)
	for parent := range 20 {
		add(fmt.Sprint(root, "/", parent))
		for child := range 500 {
			add(fmt.Sprint(root, "/", parent, "/", child))
		}
	}
	file.WriteString(`{"end":10021}` + "\n")

	_, err := backup.Import(ctx, c, bytes.NewReader(file.Bytes()), backup.ImportOptions{})
	return err
}

// nestedSubtree has 1,355 znodes in the shape of Kafka's metadata: 50 topics with 12 partitions each.
func nestedSubtree(f *fleet) {
	var writes []ops.Op
	add := func(paths ...string) {
		for _, path := range paths {
			writes = append(writes, ops.CreateOp(root+path, []byte("value"), ops.CreateOptions{}))
		}
	}

	add("", "/brokers", "/brokers/topics", "/config", "/config/topics")
	for t := range 50 {
		topic := fmt.Sprint("/topics/topic-", t)
		add("/config"+topic, "/brokers"+topic, "/brokers"+topic+"/partitions")
		for p := range 12 {
			partition := fmt.Sprint("/brokers", topic, "/partitions/", p)
			add(partition, partition+"/state")
		}
	}

	for _, batch := range f.w.Operator.Batches(writes) {
		f.w.Must(f.w.Operator.Commit(f.ctx, batch))
	}
	allAtOnce(f)
}

// nestedSubtreeBesideWriter adds writes outside the subtree, which make an export scan it twice.
func nestedSubtreeBesideWriter(f *fleet) {
	f.create("/busy", "")
	f.background(func(ctx context.Context, c *ops.Conn) (err error) {
		member{fleet: f}.awaitSignal(ctx)
		for err == nil && await.Sleep(ctx, roundTrip) {
			_, err = c.Set(ctx, "/busy", nil, ops.Any)
		}
		return err
	})
	nestedSubtree(f)
}
