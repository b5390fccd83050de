package localcluster

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"time"

	"github.com/zooctl/zooctl/internal/server"
)

// nodeConfig is the configuration that an engine needs to run one server.
type nodeConfig struct {
	id          int
	dir         string // this server's directory for configuration, data and log
	host        string // bind address of the client ports
	port        int    // client port
	clientAddr  string // host:port that the supervisor dials to reach the client port
	peers       []peer // all servers
	secret      []byte
	distDir     string        // directory of the Apache distribution
	faults      []server.Link // initial link faults
	tick        time.Duration // ZooKeeper's tickTime, or 0 for the default
	superDigest string        // USER:HASH of the super user, or ""
	securePort  int           // port for TLS clients, or 0
	tlsDir      string        // directory that contains the certificates

	// seeded means that Spec.Seed populates the cluster, so the server accepts sasl and x509 ACLs even if no client can
	// log in with them.
	seeded bool

	skipACL bool
	noSync  bool // acknowledge writes without fsync

	containerInterval time.Duration // 0 means 1s
}

// peer holds the addresses by which the other servers know a server.
type peer struct {
	ID       int    `json:"id"`
	Addr     string `json:"addr"`               // quorum address
	Election string `json:"election,omitempty"` // leader election address; the embedded engine only displays it
	Client   string `json:"client,omitempty"`   // client address published in /zookeeper/config, or ""
}

// An engine is a server implementation: zooctl's embedded server or Apache ZooKeeper. The supervisor manages
// both through this interface.
type engine interface {
	// checkInstalled returns nil if this machine can run the engine. Otherwise the error explains how to install the
	// missing software. dist is the distribution directory, or "".
	checkInstalled(dist string) error
	// inheritsSockets reports whether the servers inherit their sockets from the supervisor.
	inheritsSockets() bool
	// checkLinkFaults returns an error if the engine cannot inject faults into the links between servers.
	checkLinkFaults() error
	// prepare writes a server's configuration.
	prepare(m nodeConfig) error
	// command returns the command that runs server m and the data to write to its stdin. files holds the
	// sockets and the reply pipe, if the server inherits them.
	command(m nodeConfig, files []*os.File) (cmd *exec.Cmd, input []byte, err error)
}

func engineByName(name string) (engine, error) {
	switch name {
	case "embedded":
		return embeddedEngine{}, nil
	case "apache":
		return apacheEngine{}, nil
	}
	return nil, fmt.Errorf("%w: engine %q: expected embedded or apache", ErrBadSpec, name)
}

// portOf returns the port of l.
func portOf(l net.Listener) int {
	a, _ := l.Addr().(*net.TCPAddr) // this package passes only TCP listeners
	return a.Port
}
