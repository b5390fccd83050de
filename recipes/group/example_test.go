package group_test

import (
	"context"
	"fmt"
	"log"
	"sync"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/group"
)

// This example registers a service's address in a group, and then looks the address up as a client would.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	serving, leave := context.WithCancel(ctx)
	var service sync.WaitGroup
	defer service.Wait()
	defer leave()
	service.Go(func() {
		me := group.Member{ID: "web1", Data: []byte("10.0.0.7:8080")}
		if err := me.Stay(serving, conn, "/services/web"); serving.Err() == nil {
			log.Fatal(err)
		}
	})

	if _, err := group.Gather(ctx, conn, "/services/web", 1, false); err != nil {
		log.Fatal(err)
	}
	members, err := group.List(ctx, conn, "/services/web", true)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(members[0].ID, string(members[0].Data))
	// Output: web1 10.0.0.7:8080
}

// This example follows the addresses of a service, which has no instance at first.
func ExampleWatch() {
	ctx, cancel := context.WithCancel(context.Background())
	conn, stop := clustertest.Sandbox() // a real program would call ops.Supervise
	defer stop()

	var service sync.WaitGroup
	defer service.Wait()
	defer cancel()
	startService := sync.OnceFunc(func() {
		me := group.Member{ID: "api1", Data: []byte("10.0.0.8:8080")}
		service.Go(func() {
			if err := me.Stay(ctx, conn, "/services/api"); ctx.Err() == nil {
				log.Fatal(err)
			}
		})
	})

	err := group.Watch(ctx, conn, "/services/api", func(members []group.Entry) {
		fmt.Println(len(members), "members")
		for _, m := range members {
			fmt.Println(m.ID, string(m.Data))
			cancel()
		}
		startService()
	})
	if ctx.Err() == nil {
		log.Fatal(err)
	}
	// Output:
	// 0 members
	// 1 members
	// api1 10.0.0.8:8080
}
