package cluster

import (
	"fmt"
	"net"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/localcluster"
)

// warnIfExposed prints a warning if other machines may be able to reach the cluster. --quiet does not
// suppress it.
func warnIfExposed(a *cli.App, s localcluster.Status) {
	ip := net.ParseIP(s.Listen)
	if ip == nil || ip.IsLoopback() {
		return
	}
	where := s.Listen
	if ip.IsUnspecified() {
		where = "every address of this machine"
	}
	fmt.Fprintf(a.IO.Err, "zooctl: warning: the client ports are open on %s, and need no password; containers connect to %s\n", where, strings.Join(s.Servers, ","))
}
