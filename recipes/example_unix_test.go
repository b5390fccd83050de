//go:build unix

package recipes_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// This example runs a command while it holds two locks. If either lock is lost, the command is terminated before
// another client can acquire that lock.
func ExampleHeld_Run() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	held, err := recipes.AcquireAll(ctx, conn, []string{"/locks/disk", "/locks/tape"}, recipes.LockOptions{})
	if err != nil {
		log.Fatal(err)
	}
	outcome, err := held.Run(ctx, runner.Command{Argv: []string{"sh", "-c", `echo "$ZOOCTL_LOCK_PATH"; exit 3`}, Stdout: os.Stdout})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(outcome.Code, outcome.Lost)
	// Output:
	// /locks/disk
	// /locks/tape
	// 3 false
}
