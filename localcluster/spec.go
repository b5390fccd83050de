package localcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// DefaultName is the name of the cluster if none is given.
const DefaultName = "dev"

// maxServers is the maximum number of servers.
const maxServers = 9

// Spec describes the cluster to start. For an existing cluster, a zero field keeps the current setting. The
// defaults below apply to new clusters.
type Spec struct {
	Name   string // default DefaultName
	Size   int    // number of servers; default 3
	Engine string // "embedded" or "apache"; default "apache" if Dist is set, otherwise "embedded"
	Dist   string // directory of the Apache distribution; found automatically by default

	// Ports has one client port per server. The default is 2181 and up if those are free, and otherwise any ports. They
	// can be changed while the cluster is stopped.
	Ports []int

	// Tick is ZooKeeper's tickTime. Session timeouts range from 2 to 20 ticks, so a short tick lets sessions
	// expire within milliseconds. The default is 2s.
	Tick time.Duration
	// Super is the USER:PASSWORD of a digest superuser, who bypasses every ACL. By default there is no
	// superuser.
	Super string
	// TLS adds a TLS port for clients to each server. The cluster creates its own certificates.
	TLS bool
	// Listen is the IP address that the client ports bind to, or "0.0.0.0" for all addresses. Anyone who can
	// reach the address can connect. All other ports stay on 127.0.0.1, which is also the default. Listen can
	// be changed while the cluster is stopped.
	Listen string
	// Seed, if set, is called to populate a new cluster with znodes. Setting it for an existing cluster is an
	// error, unless SeedID matches. The cluster is ready once the znodes have reached every server. If Seed
	// fails, or this process exits first, the cluster is removed.
	Seed func(ctx context.Context, servers []string) error
	// SeedID optionally identifies the content that Seed writes, for example by a hash. If an existing cluster
	// was seeded with the same SeedID, [Up] keeps the cluster's current data and does not call Seed.
	SeedID string
	// OtherSeedIDs are further IDs of the same content, under which an existing cluster may have been seeded.
	OtherSeedIDs []string
	// SkipACL makes the servers of a new cluster store ACLs without enforcing them.
	SkipACL bool
	// AnyPorts makes a new cluster avoid port 2181, where clients with default settings would find it. It
	// applies only if Ports is nil.
	AnyPorts bool
	// Fsync makes the servers of a [Temporary] or [Attached] cluster sync each write to disk before they
	// acknowledge it, as those started by [Up] always do. Use it for measurements and timing-sensitive tests.
	// Killing servers loses no acknowledged write either way, because the kernel keeps the written data.
	Fsync bool
	// ContainerInterval is how often the servers of a new cluster delete empty containers and expired TTL znodes.
	// The default is 1s.
	ContainerInterval time.Duration
}

const maxTick = time.Hour

// Status is the state of a cluster.
type Status struct {
	Name   string `json:"name" yaml:"name"`
	Engine string `json:"engine" yaml:"engine"`

	// Up reports whether the cluster's supervisor process is running. The servers may not be.
	Up bool `json:"up" yaml:"up"`

	Servers []string     `json:"servers" yaml:"servers"` // host:port of all servers
	Nodes   []NodeStatus `json:"nodes" yaml:"nodes"`

	// ReadyIn is the startup time. It is set only by the call that started the cluster.
	ReadyIn time.Duration `json:"ready_in,omitempty" yaml:"ready_in,omitempty"`

	Dir    string   `json:"dir" yaml:"dir"`
	Secure []string `json:"secure,omitempty" yaml:"secure,omitempty"` // host:port of the TLS ports

	// TLSDir contains ca.pem, as well as client.pem and server.pem, each with its key.
	TLSDir string `json:"tls_dir,omitempty" yaml:"tls_dir,omitempty"`
	// Listen is the address of the client ports, unless that is 127.0.0.1.
	Listen string `json:"listen,omitempty" yaml:"listen,omitempty"`
	// Problem explains why the state cannot be read. It is set only by List.
	Problem string `json:"problem,omitempty" yaml:"problem,omitempty"`

	Created time.Time `json:"created,omitzero" yaml:"created,omitempty"` // set only by List

	missing bool // the directory contains no cluster
}

// NodeStatus is the state of one server.
type NodeStatus struct {
	ID      int    `json:"id" yaml:"id"`
	Address string `json:"address" yaml:"address"`
	PID     int    `json:"pid,omitempty" yaml:"pid,omitempty"`

	// State is leader, follower, standalone, waiting (for a quorum), paused, unreachable, stopped, killed, or dead
	// (exited unexpectedly).
	State string `json:"state" yaml:"state"`

	Version string `json:"version,omitempty" yaml:"version,omitempty"`
	Zxid    string `json:"zxid,omitempty" yaml:"zxid,omitempty"`

	// CutTo lists the peers to which this server's messages are dropped.
	CutTo []int `json:"cut_to,omitempty" yaml:"cut_to,omitempty"`
	// CutFrom lists the peers whose messages to this server are dropped.
	CutFrom []int `json:"cut_from,omitempty" yaml:"cut_from,omitempty"`
	// DelayTo lists the peers to which this server's messages are delayed.
	DelayTo []int `json:"delay_to,omitempty" yaml:"delay_to,omitempty"`
	// Delay is the longest delay to a peer in DelayTo.
	Delay time.Duration `json:"delay,omitempty" yaml:"delay,omitempty"`
}

// Faults describes the server's cut and delayed links. It returns "" if there are none.
func (n NodeStatus) Faults() string {
	links := nodeLinks{cutTo: n.CutTo, cutFrom: n.CutFrom, delays: make(map[int]time.Duration)}
	for _, id := range n.DelayTo {
		links.delays[id] = n.Delay
	}
	return links.String()
}

// Errors returned by cluster operations. ErrNoNode refers to a server, not a znode. ErrNotHere means that
// this machine lacks a prerequisite, such as Java.
var (
	ErrNoCluster    = errors.New("no such cluster")
	ErrNotRunning   = errors.New("cluster is not running")
	ErrBadSpec      = errors.New("invalid cluster spec")
	ErrNotHere      = errors.New("not available on this machine")
	ErrNoNode       = errors.New("no such server")
	ErrPortInUse    = errors.New("port is in use")
	ErrNotForEngine = errors.New("not possible with this engine")
	ErrNoFolder     = errors.New("cannot determine the cluster state directory")
)

// StartError is the failure of one server to start.
type StartError struct {
	Node   int
	Reason string
	Log    []string // last lines of its log
}

// Error returns [StartError.Summary] and the end of the log.
func (e *StartError) Error() string {
	if len(e.Log) == 0 {
		return e.Summary()
	}
	return e.Summary() + "; its log ends with:\n  " + strings.Join(e.Log, "\n  ")
}

// Summary returns the error in one line.
func (e *StartError) Summary() string {
	return fmt.Sprintf("server %d did not start: %s", e.Node, e.Reason)
}

// StateError means that a cluster's state on disk is unusable.
type StateError struct {
	File string
	Err  error
}

func (e *StateError) Error() string { return fmt.Sprintf("state file %s: %v", e.File, e.Err) }

// Unwrap returns the reason.
func (e *StateError) Unwrap() error { return e.Err }

// clusterNamePattern matches valid cluster names. It is compiled on first use, because most commands do not
// need it.
var clusterNamePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,40}$`) })

func checkName(name string) error {
	if !clusterNamePattern().MatchString(name) {
		return fmt.Errorf("%w: cluster name %q: must start with a letter or digit and contain at most 41 letters, digits, dots, dashes and underscores", ErrBadSpec, name)
	}
	return nil
}

// applyDefaultsAndValidate fills in the unset fields of s and returns an error if s is invalid.
func (s *Spec) applyDefaultsAndValidate() error {
	s.Name = cmp.Or(s.Name, DefaultName)
	s.Size = cmp.Or(s.Size, 3)
	if s.Engine == "" {
		s.Engine = "embedded"
		if s.Dist != "" {
			s.Engine = "apache"
		}
	}

	if err := checkName(s.Name); err != nil {
		return err
	}
	if s.Size < 1 || s.Size > maxServers {
		return fmt.Errorf("%w: %d servers: expected 1 to %d", ErrBadSpec, s.Size, maxServers)
	}
	if s.Tick != 0 && (s.Tick < time.Millisecond || s.Tick > maxTick) {
		return fmt.Errorf("%w: tick time %v: expected 1ms to %v", ErrBadSpec, s.Tick, maxTick)
	}
	if s.TLS && s.Engine != "embedded" {
		return fmt.Errorf("%w: TLS requires the embedded engine, which is the default", ErrNotForEngine)
	}
	if user, password, _ := strings.Cut(s.Super, ":"); s.Super != "" && (user == "" || password == "") {
		// Omit the value, which may contain a password.
		return fmt.Errorf("%w: the superuser must have the form USER:PASSWORD", ErrBadSpec)
	}
	if err := checkPorts(s.Ports, s.Size); err != nil {
		return err
	}

	var err error
	if s.Listen, err = parseListen(s.Listen); err != nil {
		return err
	}
	_, err = engineByName(s.Engine)
	return err
}

func checkPorts(ports []int, servers int) error {
	if ports != nil && len(ports) != servers {
		return fmt.Errorf("%w: give one port for each server: got %d, but the server count (-n) is %d", ErrBadSpec, len(ports), servers)
	}
	for i, port := range ports {
		if slices.Contains(ports[:i], port) {
			return fmt.Errorf("%w: port %d is assigned to two servers", ErrBadSpec, port)
		}
	}
	return nil
}
