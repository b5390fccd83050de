package localcluster

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/sys/buildinfo"
)

// embeddedEngine is the engine that runs zooctl's built-in server.
type embeddedEngine struct{}

func (embeddedEngine) checkInstalled(string) error { return nil }
func (embeddedEngine) inheritsSockets() bool       { return inheritsFiles }
func (embeddedEngine) checkLinkFaults() error      { return nil }
func (embeddedEngine) prepare(nodeConfig) error    { return nil }

// serverInput is the configuration of a server process. It is sent as the first JSON value on stdin, which
// keeps the secret out of the arguments and environment. EOF on stdin means that the supervisor has exited.
type serverInput struct {
	ID      int           `json:"id"`
	Peers   []peer        `json:"peers"`
	Data    string        `json:"data"`
	Secret  []byte        `json:"secret"`
	Version string        `json:"version"`
	Links   []server.Link `json:"links,omitempty"`
	Tick    time.Duration `json:"tick,omitempty"`
	Super   string        `json:"super,omitempty"`
	TLSDir  string        `json:"tls_dir,omitempty"` // directory of the certificates, or "" without TLS
	Seeded  bool          `json:"seeded,omitempty"`
	SkipACL bool          `json:"skip_acl,omitempty"`
	NoSync  bool          `json:"no_sync,omitempty"`

	// Bind is set on systems where a process cannot inherit sockets. It maps each descriptor number to an
	// address that the server binds itself. Such a server replies to the supervisor on stdout.
	Bind map[uintptr]string `json:"bind,omitempty"`

	ContainerInterval time.Duration `json:"container_interval,omitempty"`
}

func (embeddedEngine) command(m nodeConfig, files []*os.File) (*exec.Cmd, []byte, error) {
	cmd, err := reexecAs(roleServer, fmt.Sprint("server ", m.id))
	if err != nil {
		return nil, nil, err
	}

	var bind map[uintptr]string
	if inheritsFiles {
		cmd.ExtraFiles = files
	} else {
		cmd.Stdout = files[0]
		bind = map[uintptr]string{clientFD: address(m.host, m.port), peerFD: m.peers[m.id-1].Addr, secureFD: address(m.host, m.securePort)}
	}

	tlsDir := ""
	if m.securePort != 0 {
		tlsDir = m.tlsDir
	}

	//nolint:gosec // the secret goes to the server on its stdin
	in, err := json.Marshal(serverInput{
		Bind:              bind,
		TLSDir:            tlsDir,
		ID:                m.id,
		Peers:             m.peers,
		Data:              filepath.Join(m.dir, "data"),
		Secret:            m.secret,
		Version:           buildinfo.Version(),
		Links:             m.faults,
		Tick:              m.tick,
		Super:             m.superDigest,
		Seeded:            m.seeded,
		SkipACL:           m.skipACL,
		NoSync:            m.noSync,
		ContainerInterval: m.containerInterval,
	})
	return cmd, append(in, '\n'), err
}

// The file descriptors that a server process inherits: its sockets, and a pipe for its answers to the
// supervisor.
const (
	clientFD = 3
	peerFD   = 4
	replyFD  = 5
	secureFD = 6 // only with TLS
)

// serverMain is the entry point of a server process. It returns on SIGTERM, when the server fails, or when
// the supervisor exits.
func serverMain() int {
	defer reduceMemory()()
	logf := func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, "%s "+format+"\n", append([]any{time.Now().Format("15:04:05.000")}, args...)...)
	}
	if err := runEmbeddedServer(logf); err != nil {
		logf("%v", err)
		return 1
	}
	return 0
}

// isKnownToPeers reports whether this server has run before, according to the other servers' data
// directories.
func (in *serverInput) isKnownToPeers() bool {
	nodes := filepath.Dir(filepath.Dir(in.Data))
	return slices.ContainsFunc(in.Peers, func(p peer) bool {
		return server.HasMet(filepath.Join(nodes, strconv.Itoa(p.ID), filepath.Base(in.Data)), uint64(in.ID))
	})
}

// peerTick is the Raft tick of a server process, or 0 for the default. Only tests set it.
var peerTick time.Duration

// runEmbeddedServer reads the configuration from stdin and runs an embedded server until it fails or is told to stop.
func runEmbeddedServer(logf func(string, ...any)) error {
	var in serverInput
	dec := json.NewDecoder(os.Stdin)
	if err := dec.Decode(&in); err != nil {
		return fmt.Errorf("configuration: %w", err)
	}

	lock, err := lockDataDir(in.Data, dataLockTimeout)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // on failure, the lock is still released at exit

	client, err := in.listenerForFD(clientFD)
	if err != nil {
		return err
	}
	peers, err := in.listenerForFD(peerFD)
	if err != nil {
		return err
	}

	cfg := server.Config{
		ID:                uint64(in.ID),
		DataDir:           in.Data,
		Client:            client,
		Peer:              peers,
		Secret:            in.Secret,
		Version:           in.Version,
		Links:             in.Links,
		OnMessage:         func(line string) { logf("%s", line) },
		TickTime:          in.Tick,
		PeerTick:          peerTick,
		SuperDigest:       in.Super,
		SkipACL:           in.SkipACL,
		NoSync:            in.NoSync,
		ContainerInterval: in.ContainerInterval,
	}
	if in.Seeded {
		cfg.SASLUsers = map[string]string{} // a non-nil map makes the server accept sasl ACLs in the seed data
	}

	if in.TLSDir != "" {
		if cfg.Secure, err = in.listenerForFD(secureFD); err != nil {
			return err
		}
		if cfg.TLS, err = loadTLS(in.TLSDir, serverFile); err != nil {
			return err
		}
	}

	for _, p := range in.Peers {
		cfg.Peers = append(cfg.Peers, server.Peer{ID: uint64(p.ID), Addr: p.Addr, Election: p.Election, Client: p.Client})
	}
	cfg.Join = in.isKnownToPeers() // a known server that has lost its data must rejoin instead of bootstrapping

	shareProcessors(len(in.Peers))
	keepProcessorDuringSyncs(runtime.GOMAXPROCS(0), !in.NoSync)

	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	signal.Ignore(os.Interrupt, syscall.SIGHUP) // the supervisor handles them

	s, err := server.Start(cfg)
	if err != nil {
		return err
	}

	orphaned := make(chan struct{})
	go func() { // runs until the supervisor or this process exits
		serveInstructions(dec, replyFile(), s)
		close(orphaned)
	}()
	logf("server %d serves clients on %s", in.ID, client.Addr())

	select {
	case <-term:
	case <-orphaned:
		logf("the supervisor exited or closed this server's stdin")
	case <-s.Failed():
		return fmt.Errorf("server failed: %w", s.Err())
	}
	return s.Stop()
}

// replyFile returns the file on which the server replies to the supervisor.
func replyFile() *os.File {
	if inheritsFiles {
		return os.NewFile(replyFD, "answers")
	}
	return os.Stdout
}

// listenerForFD returns the listener inherited as descriptor fd. If sockets cannot be inherited, it listens on
// in.Bind[fd] instead.
func (in *serverInput) listenerForFD(fd uintptr) (net.Listener, error) {
	if !inheritsFiles {
		return rebindAddress(in.Bind[fd])
	}

	f := os.NewFile(fd, "socket")
	if f == nil {
		return nil, fmt.Errorf("file descriptor %d was not inherited from the parent process", fd)
	}
	defer f.Close() // FileListener has duplicated it

	l, err := net.FileListener(f)
	if err != nil {
		return nil, fmt.Errorf("descriptor %d: %w", fd, err)
	}
	return l, nil
}
