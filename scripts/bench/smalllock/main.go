// Command smalllock gives a lower bound for the run time of 'zooctl lock run'. It runs a command under
// go-zookeeper's lock, with no flag parsing, lease or signal handling.
//
// To pay the same fixed costs as zooctl, it links all of zooctl's code and starts a second copy of itself as
// a watchdog. In zooctl, that process terminates the job if zooctl is killed; here it has nothing to do.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	_ "github.com/zooctl/zooctl/cmd"
)

func main() {
	debug.SetGCPercent(200) // as zooctl does

	if len(os.Args) != 4 { // also prevents endless respawning if the watchdog, which gets no arguments, reaches main
		fmt.Fprintln(os.Stderr, "usage: smalllock HOST:PORT,… PATH COMMAND")
		os.Exit(64)
	}
	watchdog := exec.Command(os.Args[0]) //nolint:gosec // this program
	watchdog.Env = []string{"ZOOCTL_GUARD_OF=0", "GOMAXPROCS=1"}
	if err := run(os.Args[1], os.Args[2], watchdog, exec.Command(os.Args[3])); err != nil { //nolint:gosec // the caller's command
		fmt.Fprintln(os.Stderr, "smalllock:", err)
		os.Exit(1)
	}
}

func run(servers, path string, watchdog, job *exec.Cmd) error {
	c, _, err := zk.Connect(strings.Split(servers, ","), 10*time.Second, zk.WithLogInfo(false))
	if err != nil {
		return err
	}
	watched := make(chan error, 1)
	go func() { watched <- watchdog.Run() }()
	if err = zk.NewLock(c, path, zk.WorldACL(zk.PermAll)).Lock(); err == nil {
		err = job.Run()
	}
	c.Close() // releases the lock
	return errors.Join(err, <-watched)
}
