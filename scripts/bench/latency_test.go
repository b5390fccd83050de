package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLatencyTableShowsRatioOfZooctlToJavaClient(t *testing.T) {
	var r results
	f := &sampleSet{title: "E"}
	f.add("rate", perSecond, 1000)
	for _, ours := range []float64{0.001, 0.002, 0.003} {
		f.add(zooctlRowPrefix+"p50", seconds, ours)
		f.add(javaRowPrefix+"p50", seconds, 0.002)
	}
	r.add(engineEmbedded, f)
	assert.Contains(t, r.latencyTable([]string{engineEmbedded}), "| E, 1,000/s: p50 | 2.00 ms | 2.00 ms | **1.0** (0.50–1.5) |\n", "latency table")
}
