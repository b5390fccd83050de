package ops_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A write that specifies a version fails if the znode has changed since it was read.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	if _, err := conn.Create(ctx, "/app/mode", []byte("blue"), ops.CreateOptions{Parents: true}); err != nil {
		log.Fatal(err)
	}

	data, stat, err := conn.Get(ctx, "/app/mode")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(data), stat.Version)

	if _, err := conn.Set(ctx, "/app/mode", []byte("green"), stat.Version); err != nil {
		log.Fatal(err)
	}
	_, err = conn.Set(ctx, "/app/mode", []byte("red"), stat.Version)
	fmt.Println(errors.Is(err, ops.ErrBadVersion))
	// Output:
	// blue 0
	// true
}

// If one operation in a Multi transaction fails, none of the operations is applied.
func ExampleConn_Multi() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	_, err := conn.Multi(ctx, []ops.Op{
		ops.CreateOp("/release", []byte("1.4"), ops.CreateOptions{}),
		ops.CheckOp("/approved", ops.Any),
	})
	if failed, ok := errors.AsType[*ops.Error](err); ok {
		fmt.Println("failed at", failed.Path)
	}

	_, exists, err := conn.Exists(ctx, "/release")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("created:", exists)
	// Output:
	// failed at /approved
	// created: false
}

// An ACL entry grants a set of permissions to one identity.
func ExampleConn_SetACL() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	if _, err := conn.Create(ctx, "/release", []byte("1.4"), ops.CreateOptions{}); err != nil {
		log.Fatal(err)
	}

	readOnly := []ops.ACL{{Scheme: "world", ID: "anyone", Perms: ops.PermRead | ops.PermAdmin}}
	if _, err := conn.SetACL(ctx, "/release", readOnly, ops.Any); err != nil {
		log.Fatal(err)
	}

	_, err := conn.Set(ctx, "/release", []byte("1.5"), ops.Any)
	fmt.Println("denied:", errors.Is(err, ops.ErrNoAuth))
	// Output: denied: true
}

// A watch delivers one event. Use package watch for a continuous stream of changes.
func ExampleConn_ExistsW() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	_, _, changed, err := conn.ExistsW(ctx, "/ready")
	if err != nil {
		log.Fatal(err)
	}
	if _, err := conn.Create(ctx, "/ready", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		log.Fatal(err)
	}
	event := <-changed
	fmt.Println(event.Type, event.Path)
	// Output: created /ready
}

// Update calls its callback again if another client changes the znode between Update's read and write.
func ExampleConn_Update() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	if _, err := conn.Create(ctx, "/hosts", []byte("web1"), ops.CreateOptions{}); err != nil {
		log.Fatal(err)
	}
	stat, err := conn.Update(ctx, "/hosts", func(data []byte, _ ops.Stat) ([]byte, error) {
		return append(data, ",web2"...), nil
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("version", stat.Version, "has", stat.DataLength, "bytes")
	// Output: version 1 has 9 bytes
}

// Supervise runs the parts of a service on one session, and restarts each part that fails.
func ExampleSupervise() {
	ctx, shutDown := context.WithCancel(context.Background()) // a real program would call signal.NotifyContext
	defer shutDown()
	sandbox, stop := clustertest.Sandbox()
	defer stop()

	// This task fails until the other one has run.
	greet := func(ctx context.Context, c *ops.Conn) error {
		name, _, err := c.Get(ctx, "/name")
		if err != nil {
			return err
		}
		fmt.Println("hello,", string(name))
		shutDown()
		return nil
	}
	publish := func(ctx context.Context, c *ops.Conn) error {
		if _, err := c.Create(ctx, "/name", []byte("web1"), ops.CreateOptions{Ephemeral: true}); err != nil {
			return err
		}
		<-ctx.Done()
		return nil
	}

	cfg := ops.Config{Servers: []string{sandbox.Server()}}
	fmt.Println(ops.Supervise(ctx, cfg, greet, publish))
	// Output:
	// hello, web1
	// context canceled
}
