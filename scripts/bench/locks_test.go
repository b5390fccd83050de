package main

import (
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestLockTable(t *testing.T) {
	var r results
	if got := r.lockTable([]string{engineEmbedded}); got != "" {
		t.Errorf("of nothing: %q", got)
	}
	f := &sampleSet{title: engineEmbedded}
	for title, ms := range map[string]float64{titleZooctlLibrary: 2, "kazoo's Lock": 5} {
		f.add(title+lockColumns[0].title, seconds, ms/1000)
	}
	r.add(engineEmbedded, f)
	got := r.lockTable([]string{engineEmbedded})
	for _, line := range []string{"| zooctl's Go library | 2.00 ms | – |", "| kazoo's Lock | 5.00 ms, × 2.5 | – |", "single server: not installed | – |"} {
		if !strings.Contains(got, line) {
			t.Errorf("no line %q in\n%s", line, got)
		}
	}
}

// TestLocks measures the library on real servers, and a command that has no lock.
func TestLocks(t *testing.T) {
	testkind.Slow(t)
	e := &ensemble{Status: localcluster.Status{Servers: strings.Split(clustertest.Start(t, 3), ",")}}
	s := &benchEnv{ensemble: e, path: "/l", consumers: 2, duration: 50 * time.Millisecond}
	got, err := s.measureZooctlLibraryLock(t.Context())
	if err != nil || len(got) != 3 || min(got[0], got[1], got[2]) <= 0 {
		t.Errorf("%v, %v", got, err)
	}
	h, err := startLockHolder(t.Context(), []string{"env"})
	if err != nil {
		t.Fatal(err)
	}
	defer h.stop()
	if err := h.waitForChild(); err != nil || h.childPID != h.pid { // env becomes its command
		t.Errorf("%+v, %v", h, err)
	}
	if err := kill(h.childPID); err != nil {
		t.Error(err)
	}
}
