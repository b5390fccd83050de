package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
)

// Subtree sizes for the traversal benchmarks. mirrorZnodes is the total over all subtrees.
const (
	walkZnodes      = 100_000
	walkZkCliZnodes = 20_000
	mirrorZnodes    = 200_000
)

// measureWalks benchmarks subtree traversals on Apache ZooKeeper. All rounds use the same servers, after one
// warm-up round.
func measureWalks(ctx context.Context, o *options, stderr io.Writer) (string, error) {
	script := findZkCli(o.apacheDir)
	if script == "" {
		return "", errNoZkCli
	}

	f, err := atFollower(func(ctx context.Context, o *options, e *ensemble, b *treeTestbed, f *sampleSet) error {
		err := createTrees(ctx, e, b.conn, []treeCommand{
			{tree: zooctlTree, znodes: walkZnodes}, {tree: zkCliTree, znodes: walkZkCliZnodes},
			{tree: "/trees/rest", znodes: mirrorZnodes - walkZnodes - walkZkCliZnodes},
		})
		if err != nil {
			return err
		}

		ours := []string{b.zooctl, "-z", b.server}
		for round := range o.rounds + 1 {
			into := f
			if round == 0 {
				into = new(sampleSet)
			}
			if err := measureZkCliWalk(ctx, []string{script, "-server", b.server}, b.dir, into); err != nil {
				return err
			}
			for _, cmd := range walkCommands(ours) {
				if err := cmd.measure(ctx, b.conn, b.dir, into); err != nil {
					return err
				}
			}
			fmt.Fprintf(stderr, "round %d of %d\n", round, o.rounds)
		}

		mirror := treeCommand{
			title: "`zooctl mirror --once`, 200,000 znodes, one run", znodes: mirrorZnodes, isZooctl: true,
			argv: slices.Concat(ours, []string{"mirror", "--once", "/trees", filepath.Join(b.dir, "mirror")}),
		}
		if err := mirror.measure(ctx, b.conn, b.dir, f); err != nil {
			return err
		}

		// These come last, because they add baseline rows of their own.
		if err := measureExports(ctx, b, f); err != nil {
			return err
		}
		return measureImport(ctx, e, b, f)
	}).runOn(ctx, o, engineApache)
	if err != nil {
		return "", err
	}

	var r results
	r.add(engineApache, f)
	return describeSetup(o, &r) + "\n\n" + r.treeTable([]string{engineApache}), nil
}

// measureZkCliWalk measures 'zkCli.sh ls -R'. It subtracts JVM startup time, which would distort the rate for
// zkCli.sh's smaller subtree.
func measureZkCliWalk(ctx context.Context, zkCli []string, dir string, f *sampleSet) error {
	idle := treeCommand{title: titleZkCliList, argv: slices.Concat(zkCli, []string{"ls", "-R", "/zookeeper/config"})}
	start, _, err := idle.run(ctx, dir)
	if err != nil {
		return err
	}
	walk := treeCommand{title: titleZkCliList, argv: slices.Concat(zkCli, []string{"ls", "-R", zkCliTree}), znodes: walkZkCliZnodes, printsEachZnode: true}
	took, _, err := walk.run(ctx, dir)
	f.add(titleZkCliList, perSecond, walkZkCliZnodes/(took-start).Seconds())
	return err
}

func walkCommands(zooctl []string) []treeCommand {
	all := []treeCommand{
		{title: "`zooctl ls -R`", printsEachZnode: true, argv: []string{"ls", "-R"}},
		{title: "`zooctl find --name`", argv: []string{"find", "--name", "*99"}},
		{title: "`zooctl du`", argv: []string{"du"}},
		{title: "`zooctl grep`", wantExitCode: 1, argv: []string{"grep", "nowhere"}},
		{title: "`zooctl export --no-acl --stable=false`, JSON", printsEachZnode: true, argv: []string{"export", "--no-acl", "--stable=false", "-o", "json"}},
		{title: "`zooctl export --no-acl --stable=false`, YAML", printsEachZnode: true, argv: []string{"export", "--no-acl", "--stable=false"}},
	}

	for i := range all {
		t := &all[i]
		t.isZooctl, t.znodes, t.argv = true, walkZnodes, slices.Concat(zooctl, t.argv, []string{zooctlTree})
	}
	return all
}
