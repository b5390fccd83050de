package seed

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/queue"
)

const shopConfig = `{"image":"shop:1.4","replicas":3,"regions":["eu","us"],"db":{"host":"db1","port":5432}}`

// ShopSuggestions are lines to try on the shop.
const ShopSuggestions = `A small shop runs here. Try:
  tree --values /shop
  lock ls /shop/lock
  browse /shop/config
`

// shopTimeout lets the shop's session outlast the faults that users try out.
const shopTimeout = 40 * time.Second

// OpenShop creates the application of a demo. Its members and its lock last until leave is called.
func OpenShop(ctx context.Context, servers []string) (leave func(), err error) {
	conn, err := ops.Dial(ctx, ops.Config{Servers: servers, SessionTimeout: shopTimeout})
	if err != nil {
		return nil, err
	}
	leave = func() { _ = conn.Close() } // the ensemble ends, too
	if err := fillShop(ctx, conn); err != nil {
		leave()
		return nil, err
	}
	return leave, nil
}

func fillShop(ctx context.Context, conn *ops.Conn) error {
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
	_, err = recipes.Acquire(ctx, conn, "/shop/lock", recipes.LockOptions{Data: []byte("web-1")}) // the session's end releases it
	return err
}
