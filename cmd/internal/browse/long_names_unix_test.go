//go:build linux || darwin

package browse_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestBrowseShowsTheDifferingPartsOfLongSiblingNames(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{
		"/topics/prod.billing.invoices.east.customer-events.v1": "",
		"/topics/prod.billing.invoices.east.customer-events.v2": "",
		"/topics/prod.billing.invoices.west.customer-events.v1": "",
	})
	w := browse(t, 80, 24, servers, "", "/topics")
	for _, text := range []string{"east", "west", "v2"} {
		w.Shows(text)
	}
}
