package main

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// writerInterval is the time between the writes of a client that keeps the ensemble busy.
const writerInterval = 10 * time.Millisecond

// measureExports measures exports with ACLs, each in one run. It adds a baseline row of its own.
func measureExports(ctx context.Context, b *treeTestbed, f *sampleSet) error {
	export := func(title string, flags ...string) *treeCommand {
		return &treeCommand{
			title: title, tree: zooctlTree, znodes: walkZnodes, isZooctl: true, printsEachZnode: true,
			argv: slices.Concat([]string{b.zooctl, "-z", b.server, "export", "-o", "json", zooctlTree}, flags),
		}
	}

	quiet := export("`zooctl export`, JSON, one run")
	quiet.readsACLs = true
	if err := quiet.measure(ctx, b.conn, b.dir, f); err != nil {
		return err
	}

	busy := export("the same, beside a writer")
	if err := besideWriter(ctx, b.conn, func() error { return busy.measure(ctx, b.conn, b.dir, f) }); err != nil {
		return err
	}

	return export("`zooctl export --stable=false`, JSON, one run").measure(ctx, b.conn, b.dir, f)
}

// besideWriter calls run while conn keeps writing a znode outside the measured subtrees.
func besideWriter(ctx context.Context, conn *ops.Conn, run func() error) error {
	const path = "/busy"
	if _, err := conn.Create(ctx, path, nil, ops.CreateOptions{}); err != nil {
		return err
	}

	writing, stop := context.WithCancel(ctx)
	failure := make(chan error, 1)
	go func() {
		var err error
		for err == nil && pause(writing, writerInterval) == nil {
			_, err = conn.Set(ctx, path, nil, ops.Any)
		}
		failure <- err
	}()

	err := run()
	stop()
	return errors.Join(err, <-failure)
}

// measureImport measures the import of a new subtree in one run, against a client that only sends the creates.
func measureImport(ctx context.Context, e *ensemble, b *treeTestbed, f *sampleSet) error {
	zooctl := []string{b.zooctl, "-z", b.server}
	file := filepath.Join(b.dir, "export.jsonl")
	export := treeCommand{title: "the export to import", argv: slices.Concat(zooctl, []string{"export", "--no-acl", zooctlTree, file})}
	if _, _, err := export.run(ctx, b.dir); err != nil {
		return err
	}

	began := time.Now()
	if err := createTrees(ctx, e, b.conn, []treeCommand{{tree: "/trees/created", znodes: walkZnodes}}); err != nil {
		return err
	}
	f.add(titleCreate, perSecond, walkZnodes/time.Since(began).Seconds())

	restore := treeCommand{
		title: "`zooctl import`, JSON, one run", znodes: walkZnodes, isZooctl: true,
		argv: slices.Concat(zooctl, []string{"import", file, "/trees/imported"}),
	}
	return restore.measure(ctx, b.conn, b.dir, f)
}
