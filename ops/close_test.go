package ops_test

import (
	"regexp"
	"strconv"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestCloseConnectsNoMore: the server closes the connection of a session that has ended, which is no reason to
// ask it for that session.
func TestCloseConnectsNoMore(t *testing.T) {
	server := clustertest.Start(t, 1)
	asked := func() int {
		text, err := ops.FourLetterWord(t.Context(), server, nil, "mntr")
		m := regexp.MustCompile(`zk_connection_request_count\t(\d+)`).FindStringSubmatch(text)
		if err != nil || m == nil {
			t.Fatalf("%v: %s", err, text)
		}
		n, _ := strconv.Atoi(m[1])
		return n
	}
	const sessions = 100
	before := asked()
	var wg sync.WaitGroup
	for range sessions { // at the same time, so that some are slow to notice
		wg.Go(func() {
			c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{server}})
			if err == nil {
				err = c.Close()
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if n := asked() - before; n != sessions {
		t.Errorf("%d sessions were asked for, want %d", n, sessions)
	}
}
