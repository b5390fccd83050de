// 'go install …@version' ignores the godebug setting in go.mod, so it is repeated here.
//go:debug x509negativeserial=1

// Command zooctl is a command-line tool and interactive shell for Apache ZooKeeper. It manages znodes,
// distributed locks and local ensembles.
package main

import (
	"os"

	"github.com/zooctl/zooctl/cmd"
)

func main() { os.Exit(cmd.Main(os.Args[1:])) }
