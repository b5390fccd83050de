package localcluster

import "testing"

// TestPortsAreOneClusters: a port that one cluster has reserved goes to no other, even while no server has
// bound it.
func TestPortsAreOneClusters(t *testing.T) {
	had := make(map[int]bool)
	for range 100 {
		b, err := reserveBlock()
		if err != nil {
			t.Fatal(err)
		}
		defer b.reservation.Close()
		all, err := b.listen(loopback, 3*3)
		if err != nil {
			t.Fatal(err)
		}
		closeAll(all)
		for _, port := range portsOf(all) {
			if had[port] {
				t.Fatalf("two clusters have port %d", port)
			}
			had[port] = true
		}
	}
}
