package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTreeBenchmarkReportShowsResultsRelativeToBaseline(t *testing.T) {
	var r results
	f := &sampleSet{title: "embedded"}
	for _, row := range []struct {
		name string
		rate float64
	}{{titleZkCliList + ", 9 znodes", 10}, {"ours", 200}, {titleGetACL, 50}, {"export", 45}, {titleZkCliDelete + ", 9 znodes", 30}, {"rm", 900}} {
		f.add(row.name, perSecond, row.rate)
	}
	f.add("rm"+memoryRowSuffix, memoryUse, 30<<20)
	r.add(engineEmbedded, f)

	const want = "| znodes per second | embedded | ratio | memory |\n|---|---|---|---|\n" +
		"| `zkCli.sh ls -R`, 9 znodes | 10/s | baseline | – |\n| ours | 200/s | 20 | – |\n" +
		"| " + titleGetACL + " | 50/s | baseline | – |\n| export | 45/s | 0.90 | – |\n" +
		"| `zkCli.sh deleteall`, 9 znodes | 30/s | baseline | – |\n| rm | 900/s | 30 | 30 MiB |\n"
	assert.Equal(t, want, r.treeTable([]string{engineEmbedded}), "tree table")
}
