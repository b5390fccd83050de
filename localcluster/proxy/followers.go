package proxy

import (
	"bytes"

	"github.com/zooctl/zooctl/localcluster/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
)

const configPath = "/zookeeper/config"

// hideConfig is the rule that keeps a client from learning the addresses of the servers.
const hideConfig = "error NoNode getData " + configPath

const followerWarning = "a client watches " + configPath + ", as Curator does, and may bypass the proxy when it reconnects; " +
	"--fault '" + hideConfig + "' prevents that"

// revealsServers reports whether a reply gives the servers' own addresses to a client that follows them.
func revealsServers(r *traffic.Request, reply []byte) bool {
	if r.Op != wire.OpGetData || !r.Watch || r.Path != configPath {
		return false
	}
	d := wire.NewDecoder(reply)
	return bytes.ContainsRune(d.Bytes(), ';') // the address for clients comes after it
}
