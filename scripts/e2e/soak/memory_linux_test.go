package soak

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// firstCollectionMiB is about the size at which zooctl first collects garbage. An idle process may take most of the
// run to get there, so growth below this size is not a leak.
const firstCollectionMiB = 12

// memorySamples holds a series of measurements in MiB for each service.
type memorySamples map[string][]float64

// sample measures the anonymous resident memory of the services. Unlike the whole resident set, it does not depend
// on how much of the executable the kernel has cached.
func (m memorySamples) sample(services []*service) {
	for _, s := range services {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid)) // empty if the process has exited
		_, field, _ := strings.Cut(string(status), "RssAnon:")

		var kib float64
		if _, err := fmt.Sscan(field, &kib); err == nil {
			m[s.name] = append(m[s.name], kib/1024)
		}
	}
}

// check compares the last quarter of the run with the second, because heaps still grow to their working size in the
// first. Medians hide the cycles of the garbage collector.
func (m memorySamples) check(t *testing.T) {
	assert.NotEmpty(t, m, "memory samples")

	for _, name := range slices.Sorted(maps.Keys(m)) {
		samples := m[name]
		var medians [4]float64
		for i := range medians {
			quarter := slices.Sorted(slices.Values(samples[i*len(samples)/4 : (i+1)*len(samples)/4]))
			medians[i] = quarter[len(quarter)/2]
		}

		limit := max(medians[1], firstCollectionMiB) * 1.5
		t.Logf("memory of %s: %.1f MiB by quarter, peak %.1f, limit for the last quarter %.1f", name, medians, slices.Max(samples), limit)
		assert.LessOrEqual(t, medians[3], limit, "memory of %s in the last quarter, in MiB", name)
	}
}
