// Command zooctl is a command-line tool and interactive shell for Apache ZooKeeper. It manages znodes,
// distributed locks and local ensembles.
package main

import (
	"os"

	"github.com/zooctl/zooctl/cmd"
)

func main() { os.Exit(cmd.Main(os.Args[1:])) }
