package seed

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/queue"
)

const shopConfig = `{"image":"shop:1.4","replicas":3,"regions":["eu","us"],"db":{"host":"db1","port":5432}}`

// ShopSuggestions lists commands to try on the demo's sample data.
const ShopSuggestions = `A small shop runs here. Try:
  status /shop
  lock ls /shop/lock
  browse /shop/config
`

// shopSessionTimeout is a session timeout long enough to survive the faults that users inject in the demo.
const shopSessionTimeout = 40 * time.Second

// OpenShop creates the sample znodes for "zooctl demo". The ephemeral ones, two group members and a lock,
// exist until closeSession is called.
func OpenShop(ctx context.Context, servers []string) (closeSession func(), err error) {
	conn, err := ops.Dial(ctx, ops.Config{Servers: servers, SessionTimeout: shopSessionTimeout})
	if err != nil {
		return nil, err
	}
	closeSession = func() { _ = conn.Close() } // the ensemble is shutting down anyway
	if err := populateShop(ctx, conn); err != nil {
		closeSession()
		return nil, err
	}
	return closeSession, nil
}

func populateShop(ctx context.Context, conn *ops.Conn) error {
	for _, z := range []struct {
		path, data string
		member     bool
	}{
		{"/shop/config", shopConfig, false},
		{"/shop/web/web-1", "10.0.0.7:8080", true},
		{"/shop/web/web-2", "10.0.0.8:8080", true},
	} {
		if _, err := conn.Create(ctx, z.path, []byte(z.data), ops.CreateOptions{Parents: true, Ephemeral: z.member}); err != nil {
			return err
		}
	}

	orders, err := queue.Open(conn, queue.Place{Path: "/shop/orders"})
	if err != nil {
		return err
	}
	items := [][]byte{[]byte(`{"order":1041,"item":"tea"}`), []byte(`{"order":1042,"item":"cups"}`)}
	if _, err := orders.Push(ctx, items, queue.PushOptions{}); err != nil {
		return err
	}

	// The lock is released when the session closes.
	_, err = recipes.Acquire(ctx, conn, "/shop/lock", recipes.LockOptions{Data: []byte("web-1")})
	return err
}
