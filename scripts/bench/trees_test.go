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
	}{{titleZkCliList, 10}, {"ours", 200}, {titleGetACL, 50}, {"export", 45}} {
		f.add(row.name, perSecond, row.rate)
	}
	f.add("export"+memoryRowSuffix, memoryUse, 30<<20)
	r.add(engineEmbedded, f)

	const want = "| znodes per second | embedded | ratio | memory |\n|---|---|---|---|\n" +
		"| `zkCli.sh ls -R` | 10/s | baseline | – |\n| ours | 200/s | 20 | – |\n" +
		"| " + titleGetACL + " | 50/s | baseline | – |\n| export | 45/s | 0.90 | 30 MiB |\n"
	assert.Equal(t, want, r.treeTable([]string{engineEmbedded}), "tree table")
}
