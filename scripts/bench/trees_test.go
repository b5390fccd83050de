package main

import "testing"

func TestTreeTableComparesWithTheSameWork(t *testing.T) {
	var r results
	f := &sampleSet{title: "embedded"}
	for _, row := range []struct {
		name string
		rate float64
	}{{treeList + ", 9 znodes", 10}, {"ours", 200}, {treeACLs, 50}, {"export", 45}, {treeDelete + ", 9 znodes", 30}, {"rm", 900}} {
		f.add(row.name, perSecond, row.rate)
	}
	f.add("rm"+memoryRow, memoryUse, 30<<20)
	r.add(embedded, f)
	const want = "| znodes per second | embedded | ratio | memory |\n|---|---|---|---|\n" +
		"| `zkCli.sh ls -R`, 9 znodes | 10/s | baseline | – |\n| ours | 200/s | 20 | – |\n" +
		"| " + treeACLs + " | 50/s | baseline | – |\n| export | 45/s | 0.90 | – |\n" +
		"| `zkCli.sh deleteall`, 9 znodes | 30/s | baseline | – |\n| rm | 900/s | 30 | 30 MiB |\n"
	if got := r.treeTable([]string{embedded}); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
