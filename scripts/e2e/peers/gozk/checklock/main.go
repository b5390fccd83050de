// Command checklock checks that go-zookeeper's Lock is free after Unlock, whether or not Lock succeeded. It
// is meant to run under 'zooctl cluster run --sweep', which injects a fault into each request in turn. The
// lock connects through the fault-injecting proxy (ZK_HOSTS), while the setup and the final check bypass it
// (ZOOCTL_DIRECT_SERVERS).
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

func main() {
	if err := check(); err != nil {
		log.Fatal(err)
	}
}

func connect(variable string) (*zk.Conn, error) {
	conn, _, err := zk.Connect(strings.Split(os.Getenv(variable), ","), 30*time.Second, zk.WithLogInfo(false))
	return conn, err
}

func check() error {
	direct, err := connect("ZOOCTL_DIRECT_SERVERS")
	if err != nil {
		return err
	}
	defer direct.Close()
	if _, err := direct.Create("/lock", nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		return err
	}

	conn, err := connect("ZK_HOSTS")
	if err != nil {
		return err
	}
	defer conn.Close()

	lock := zk.NewLock(conn, "/lock", zk.WorldACL(zk.PermAll))
	log.Println("Lock:", lock.Lock())
	err = lock.Unlock()
	for errors.Is(err, zk.ErrConnectionClosed) || errors.Is(err, zk.ErrNoServer) {
		err = lock.Unlock()
	}
	log.Println("Unlock:", err)

	holders, _, err := direct.Children("/lock")
	if len(holders) > 0 {
		return fmt.Errorf("the lock is still held by %v", holders)
	}
	return err
}
