package server

import (
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

// protocolVersion is the Apache ZooKeeper release whose protocol and four-letter words this server
// implements. Clients read it from srvr and envi.
const protocolVersion = "3.9.0"

// version returns the version string for srvr, stat, mntr and envi. Plus signs are replaced, because some
// clients accept only letters, digits, dots and dashes in the version number.
func (s *Server) version() string {
	layout := "2006-01-02 15:04 UTC"
	if s.cfg.OldDates {
		layout = "01/02/2006 15:04 UTC"
	}
	name := strings.ReplaceAll(cmp.Or(s.cfg.Version, "dev"), "+", "-")
	return fmt.Sprintf("%s-zooctl-%s, built on %s", protocolVersion, name, buildTime().UTC().Format(layout))
}

// buildTime returns the commit time from the build information or, failing that, the executable's
// modification time.
func buildTime() time.Time {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, kv := range info.Settings {
			if t, err := time.Parse(time.RFC3339, kv.Value); kv.Key == "vcs.time" && err == nil {
				return t
			}
		}
	}

	if exe, err := os.Executable(); err == nil {
		if st, err := os.Stat(exe); err == nil {
			return st.ModTime()
		}
	}
	return time.Unix(0, 0) // the executable cannot be found
}

// mode returns the server's role as srvr reports it.
func (s *Server) mode(st *consensus.Status) string {
	switch {
	case s.isStandalone():
		return "standalone"
	case st.Leader == 0 && s.isReadOnly():
		return modeReadOnly
	case st.Role == "observer":
		return "observer"
	case st.Leader == st.ID:
		return "leader"
	}
	return "follower"
}

func (s *Server) srvr(b *strings.Builder, _ *conn) {
	fmt.Fprintf(b, "Zookeeper version: %s\n", s.version())
	s.writeSrvrStats(b)
}

func (s *Server) stat(b *strings.Builder, requester *conn) {
	fmt.Fprintf(b, "Zookeeper version: %s\nClients:\n", s.version())
	for _, c := range s.connsOldestFirst() {
		c.writeSummary(b, requester)
		b.WriteString(")\n")
	}
	b.WriteString("\n")
	s.writeSrvrStats(b)
}

func (s *Server) writeSrvrStats(b *strings.Builder) {
	s.mu.RLock()
	zxid, nodes := s.tree.LastZxid(), s.tree.NodeCount()
	s.mu.RUnlock()
	mode, lat := s.mode(s.status.Load()), s.stats.latency()
	fmt.Fprintf(b, "Latency min/avg/max: %d/%s/%d\nReceived: %d\nSent: %d\nConnections: %d\nOutstanding: %d\nZxid: 0x%x\nMode: %s\nNode count: %d\n",
		lat.Min.Milliseconds(), formatAverage(lat.Average()), lat.Max.Milliseconds(), s.stats.received.Load(), s.stats.sent.Load(),
		len(s.clients()), s.outstandingRequests(), zxid, mode, nodes)
	if mode == "leader" {
		fmt.Fprintf(b, "Proposal sizes last/min/max: %s\n", s.stats.proposalSizes.load())
	}
}

// formatAverage formats d in milliseconds with one to four decimal places, as Apache ZooKeeper formats
// averages.
func formatAverage(d time.Duration) string {
	return formatDouble(float64(d) / float64(time.Millisecond))
}

// formatDouble formats v with one to four decimal places.
func formatDouble(v float64) string {
	text := strconv.FormatFloat(math.Round(v*10_000)/10_000, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}

// outstandingRequests returns the number of requests queued on all connections.
func (s *Server) outstandingRequests() int {
	n := 0
	for _, c := range s.clients() {
		n += c.queueLen()
	}
	return n
}

// connsOldestFirst returns the connections, ordered by age.
func (s *Server) connsOldestFirst() []*conn {
	cs := s.clients()
	slices.SortFunc(cs, func(a, b *conn) int { return cmp.Or(a.acceptedAt.Compare(b.acceptedAt), cmp.Compare(a.nonce, b.nonce)) })
	return cs
}

// interestOps returns the Java NIO interest set that Apache ZooKeeper shows for a connection: 0 for the
// connection that sent the query, otherwise 1 (read).
func (c *conn) interestOps(requester *conn) int {
	if c == requester {
		return 0
	}
	return 1
}

// writeSummary writes the part of a connection's line that stat and cons have in common.
func (c *conn) writeSummary(b *strings.Builder, requester *conn) {
	fmt.Fprintf(b, " /%s[%x](queued=%d,recved=%d,sent=%d", c.nc.RemoteAddr(), c.interestOps(requester), c.queueLen(), c.packetsReceived.Load(), c.packetsSent.Load())
}

func (s *Server) cons(b *strings.Builder, requester *conn) {
	for _, c := range s.connsOldestFirst() {
		c.writeSummary(b, requester)
		if id := c.sessionID.Load(); id != 0 {
			x := c.currentStats()
			fmt.Fprintf(b, ",sid=0x%x,lop=%s,est=%d,to=%d", uint64(id), x.lastOp(), c.acceptedAt.UnixMilli(), c.timeout.Load())
			if x.cxid > 0 {
				fmt.Fprintf(b, ",lcxid=0x%x", x.cxid-1)
			}
			fmt.Fprintf(b, ",lzxid=0x%x,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d", uint64(x.lastZxid()), x.lastReplyAt.Milliseconds(),
				x.latency.Milliseconds(), x.min.Milliseconds(), x.average().Milliseconds(), x.max.Milliseconds())
		}
		b.WriteString(")\n")
	}
	b.WriteByte('\n')
}

// lastZxid returns the zxid in the last reply, or -1.
func (s *connStats) lastZxid() int64 {
	if s.count == 0 {
		return -1
	}
	return s.zxid
}

// lastOp returns Apache ZooKeeper's abbreviation for the connection's last operation.
func (s *connStats) lastOp() string {
	if s.count == 0 {
		return "NA"
	}
	switch s.op {
	case wire.OpPing:
		return "PING"
	case wire.OpCreateSession:
		return "SESS"
	case wire.OpMulti:
		return "MULT"
	case wire.OpMultiRead:
		return "MLTR"
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateTTL, wire.OpCreateContainer:
		return "CREA"
	case wire.OpDelete, wire.OpDeleteContainer:
		return "DELE"
	case wire.OpSetData:
		return "SETD"
	case wire.OpReconfig:
		return "RECO"
	case wire.OpSetACL:
		return "SETA"
	case wire.OpCloseSession:
		return "CLOS"
	case wire.OpSync:
		return "SYNC"
	case wire.OpExists:
		return "EXIS"
	case wire.OpGetData:
		return "GETD"
	case wire.OpSetWatches:
		return "SETW"
	case wire.OpSetWatches2:
		return "STW2"
	case wire.OpAddWatch:
		return "ADDW"
	case wire.OpGetACL:
		return "GETA"
	case wire.OpGetChildren, wire.OpGetChildren2:
		return "GETC"
	case wire.OpGetAllChildrenNumber:
		return "GETACN"
	case wire.OpCheckWatches:
		return "CHKW"
	case wire.OpRemoveWatches:
		return "REMW"
	case wire.OpWhoAmI:
		return "HOMI"
	case wire.OpGetEphemerals:
		return "GETE"
	}
	return "NA"
}

// portOf returns the port of l, or -1 if l is nil.
func portOf(l net.Listener) int {
	if l == nil {
		return -1
	}
	_, port, _ := net.SplitHostPort(l.Addr().String()) // a TCP listener's address is always host:port
	n, _ := strconv.Atoi(port)
	return n
}

func (s *Server) logDir() string { return cmp.Or(s.cfg.LogDir, s.cfg.DataDir) }

func (s *Server) conf(b *strings.Builder, _ *conn) {
	data, logs := s.cfg.DataDir, s.logDir()
	row := func(key string, value any) { fmt.Fprintf(b, "%s=%v\n", key, value) }

	row("clientPort", portOf(s.clientListener()))
	row("secureClientPort", portOf(s.cfg.Secure))
	row("dataDir", data)
	row("dataDirSize", dirSize(data))
	row("dataLogDir", logs)
	row("dataLogSize", dirSize(logs))
	row("tickTime", s.cfg.TickTime.Milliseconds())
	row("maxClientCnxns", s.cfg.MaxConns)
	row("minSessionTimeout", s.cfg.MinTimeout.Milliseconds())
	row("maxSessionTimeout", s.cfg.MaxTimeout.Milliseconds())
	row("clientPortListenBacklog", -1)
	row("serverId", s.cfg.ID)
	if s.isStandalone() {
		return
	}

	me, _ := s.member(s.cfg.ID)
	for _, x := range []struct{ key, addr string }{{"electionPort", me.Election}, {"quorumPort", me.Addr}} {
		if _, port, err := net.SplitHostPort(x.addr); err == nil {
			row(x.key, port)
		}
	}
	row("peerType", map[bool]int{false: 0, true: 1}[me.Observer])
	fmt.Fprintf(b, "membership: \n%s", s.configZnodeData()) // no newline at the end, as in Apache ZooKeeper
}

// configZnodeData returns the content of /zookeeper/config: a line for each server, and the version.
func (s *Server) configZnodeData() []byte {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if n := s.tree.Node(tree.ConfigPath); n != nil {
		return n.Data()
	}
	return nil
}

// dirSize returns the total size of the files under dir. It ignores errors, because the server may delete old
// logs and snapshots during the walk.
func dirSize(dir string) int64 {
	size := int64(0)
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := d.Info(); err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
		return nil
	})
	return size
}

func (s *Server) dirs(b *strings.Builder, _ *conn) {
	fmt.Fprintf(b, "datadir_size: %d\nlogdir_size: %d\n", dirSize(s.cfg.DataDir), dirSize(s.logDir()))
}

// envProperty is one line of envi.
type envProperty struct{ key, value string }

// notAvailable is Apache ZooKeeper's placeholder for a missing value.
const notAvailable = "<NA>"

// environment returns the properties that envi reports. Properties specific to the JVM have the value "<NA>".
func (s *Server) environment() []envProperty {
	host, _ := os.Hostname() // "" if unknown
	home, _ := os.UserHomeDir()
	dir, _ := os.Getwd()
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)

	maxMemory := notAvailable
	if limit := debug.SetMemoryLimit(-1); limit < math.MaxInt64 {
		maxMemory = fmt.Sprintf("%dMB", limit>>20)
	}

	return []envProperty{
		{"zookeeper.version", s.version()}, {"host.name", cmp.Or(host, notAvailable)},
		{"java.version", notAvailable}, {"java.vendor", notAvailable}, {"java.home", notAvailable}, {"java.class.path", notAvailable}, {"java.library.path", notAvailable},
		{"java.io.tmpdir", os.TempDir()}, {"java.compiler", notAvailable},
		{"os.name", systemName()}, {"os.arch", runtime.GOARCH}, {"os.version", cmp.Or(systemVersion(), notAvailable)},
		{"user.name", cmp.Or(os.Getenv("USER"), os.Getenv("LOGNAME"), os.Getenv("USERNAME"), notAvailable)},
		{"user.home", cmp.Or(home, notAvailable)}, {"user.dir", cmp.Or(dir, notAvailable)},
		{"os.memory.free", fmt.Sprintf("%dMB", (mem.HeapIdle-mem.HeapReleased)>>20)},
		{"os.memory.max", maxMemory},
		{"os.memory.total", fmt.Sprintf("%dMB", mem.Sys>>20)},
	}
}

func (s *Server) envi(b *strings.Builder, _ *conn) {
	b.WriteString("Environment:\n")
	for _, p := range s.environment() {
		fmt.Fprintf(b, "%s=%s\n", p.key, p.value)
	}
}

// systemName returns the operating system name as Java reports it.
func systemName() string {
	switch runtime.GOOS {
	case "linux":
		return "Linux"
	case "darwin":
		return "Mac OS X"
	case "windows":
		return "Windows"
	}
	return runtime.GOOS
}
