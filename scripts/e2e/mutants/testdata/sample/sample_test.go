// Package sample is the subject of the tests that check how mutants are built and judged.
package sample

import (
	"testing"
	"time"

	"github.com/zooctl/zooctl/scripts/e2e/mutants/testdata/sample/units"
)

func double(n int) int { return n + n }

func TestDouble(t *testing.T) {
	time.Sleep(0)
	if got := double(3); got != 6 {
		t.Errorf("double(3) = %d, want 6", got)
	}
}

func TestUnits(t *testing.T) {
	if got := units.Dozen + units.Pairs(1) + units.Scores(1); got != 34 {
		t.Errorf("a dozen, a pair and a score = %d, want 34", got)
	}
}

func TestBroken(t *testing.T) { t.Error("this test always fails") }

func TestSkipped(t *testing.T) { t.Skip("this test never runs") }
