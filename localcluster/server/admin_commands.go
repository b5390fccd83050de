package server

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
)

// command describes an AdminServer command.
type command struct {
	names   []string // primary name, followed by aliases
	serving bool     // fails unless the server is serving client requests
	auth    bool     // requires all permissions on the root znode
	get     func(*admin, *http.Request) response
	post    func(*admin, http.ResponseWriter, *http.Request) response // set instead of get for POST commands
}

// commands lists the AdminServer commands of Apache ZooKeeper 3.9.
var commands = []command{
	{names: []string{"configuration", "conf", "config"}, serving: true, get: fields((*Server).adminConf)},
	{names: []string{"connection_stat_reset", "crst"}, serving: true, get: fields(func(s *Server) object { s.resetConnections(); return nil })},
	{names: []string{"connections", "cons"}, serving: true, get: fields(func(s *Server) object { return s.adminConnections(false) })},
	{names: []string{"dirs"}, serving: true, get: fields((*Server).adminDirs)},
	{names: []string{"dump"}, serving: true, get: fields((*Server).adminDump)},
	{names: []string{"environment", "env", "envi"}, get: fields((*Server).adminEnvironment)},
	{names: []string{"get_trace_mask", "gtmk"}, get: fields(func(s *Server) object { return object{{"tracemask", s.stats.trace.Load()}} })},
	{names: []string{"hash"}, serving: true, get: fields(func(*Server) object { return object{{"digests", list{}}} })},
	{names: []string{"initial_configuration", "icfg"}, serving: true, get: fields((*Server).adminInitial)},
	{names: []string{"is_read_only", "isro"}, serving: true, get: fields(func(s *Server) object { return object{{"read_only", !s.serving()}} })},
	{names: []string{"last_snapshot", "lsnp"}, serving: true, get: fields((*Server).adminLastSnapshot)},
	{names: []string{"leader", "lead"}, serving: true, get: fields((*Server).adminLeader)},
	{names: []string{"monitor", "mntr"}, get: fields(func(s *Server) object { return s.monitor() })},
	{names: []string{"observer_connection_stat_reset", "orst"}, serving: true, get: fields(func(*Server) object { return nil })},
	{names: []string{"observers", "obsr"}, serving: true, get: fields((*Server).adminObservers)},
	{names: []string{"restore", "rest"}, serving: true, auth: true, post: (*admin).restore},
	{names: []string{"ruok"}, serving: true, get: fields(func(*Server) object { return nil })},
	{names: []string{"server_stats", "srvr"}, serving: true, get: fields((*Server).adminStats)},
	{names: []string{"set_trace_mask", "stmk"}, get: (*admin).setTrace},
	{names: []string{"snapshot", "snap"}, serving: true, auth: true, get: (*admin).takeSnapshot},
	{names: []string{"stat_reset", "srst"}, serving: true, get: fields(func(s *Server) object { s.resetStats(); return nil })},
	{names: []string{"stats", "stat"}, serving: true, get: fields(func(s *Server) object { return append(s.adminStats(), s.adminConnections(true)...) })},
	{names: []string{"system_properties", "sysp"}, get: fields(func(*Server) object { return nil })}, // empty, because there is no JVM
	{names: []string{"voting_view"}, serving: true, get: fields((*Server).adminVoters)},
	{names: []string{"watch_summary", "wchs"}, serving: true, get: fields((*Server).adminWatchSummary)},
	{names: []string{"watches", "wchc"}, serving: true, get: fields((*Server).adminWatches)},
	{names: []string{"watches_by_path", "wchp"}, serving: true, get: fields((*Server).adminWatchesByPath)},
	{names: []string{"zabstate"}, get: fields((*Server).adminZab)},
}

func commandNamed(name string) (command, bool) {
	i := slices.IndexFunc(commands, func(c command) bool { return slices.Contains(c.names, name) })
	if i < 0 {
		return command{}, false
	}
	return commands[i], true
}

// fields adapts a function that returns response fields into a GET handler.
func fields(f func(*Server) object) func(*admin, *http.Request) response {
	return func(a *admin, _ *http.Request) response { return response{fields: f(a.s)} }
}

func (s *Server) adminConf() object {
	return object{
		{"client_port", portOf(s.clientListener())}, {"data_dir", s.cfg.DataDir}, {"data_log_dir", s.logDir()}, {"tick_time", s.cfg.TickTime.Milliseconds()},
		{"max_client_cnxns", s.cfg.MaxConns}, {"min_session_timeout", s.cfg.MinTimeout.Milliseconds()},
		{"max_session_timeout", s.cfg.MaxTimeout.Milliseconds()}, {"server_id", s.cfg.ID}, {"client_port_listen_backlog", -1},
	}
}

func (s *Server) adminInitial() object {
	if s.cfg.Initial == "" {
		return object{{"initial_configuration", nil}}
	}
	return object{{"initial_configuration", s.cfg.Initial}}
}

func (s *Server) adminConnections(brief bool) object {
	plain, secure := list{}, list{}
	for _, c := range s.oldestFirst() {
		o := object{
			{"remote_socket_address", c.nc.RemoteAddr().String()}, {"interest_ops", c.interestOps(nil)}, {"outstanding_requests", c.queueLen()},
			{"packets_received", c.received.Load()}, {"packets_sent", c.sent.Load()},
		}
		if x := c.currentStats(); !brief {
			o = append(o, object{
				{"session_id", c.sid.Load()}, {"last_operation", x.lastOp()}, {"established", c.since.UnixMilli()}, {"session_timeout", c.timeout.Load()},
				{"last_cxid", x.cxid - 1}, {"last_zxid", x.lastZxid()}, {"last_response_time", x.at.Milliseconds()}, {"last_latency", x.latency.Milliseconds()},
				{"min_latency", x.min.Milliseconds()}, {"avg_latency", x.average().Milliseconds()}, {"max_latency", x.max.Milliseconds()},
			}...)
		}
		if _, ok := c.nc.(*tls.Conn); ok {
			secure = append(secure, o)
		} else {
			plain = append(plain, o)
		}
	}
	return object{{"connections", plain}, {"secure_connections", secure}}
}

func (s *Server) adminDirs() object {
	return object{{"datadir_size", dirSize(s.cfg.DataDir)}, {"logdir_size", dirSize(s.logDir())}}
}

func (s *Server) adminDump() object {
	s.mu.RLock()
	ephemerals := s.tree.AllEphemerals()
	s.mu.RUnlock()
	return object{{"expiry_time_to_session_ids", byKey(s.expiries())}, {"session_id_to_ephemeral_paths", byKey(ephemerals)}}
}

// byKey converts a map of slices to a JSON object with sorted keys.
func byKey[K int64 | string, V any](m map[K][]V) object {
	o := make(object, 0, len(m))
	for _, k := range sortedKeys(m) {
		o = append(o, keyValue{fmt.Sprint(k), listOf(m[k])})
	}
	return o
}

func (s *Server) adminEnvironment() object {
	var o object
	for _, p := range s.environment() {
		o = append(o, keyValue{p.key, p.value})
	}
	return o
}

// adminLastSnapshot returns the zxid and Unix time of the last snapshot that this server has written since it
// started.
func (s *Server) adminLastSnapshot() object {
	last := s.stats.lastSnap.Load()
	if last == nil {
		return object{{"zxid", fmt.Sprintf("%x", uint64(1<<64-1))}, {"timestamp", -1}}
	}
	return object{{"zxid", fmt.Sprintf("%x", uint64(last.zxid))}, {"timestamp", last.when.Unix()}}
}

func (s *Server) adminWatchSummary() object {
	conns, paths, watches := s.watchSummary()
	return object{{"num_connections", conns}, {"num_paths", paths}, {"num_total_watches", watches}}
}

func (s *Server) adminWatches() object {
	return object{{"session_id_to_watched_paths", byKey(s.watchesBySession())}}
}

func (s *Server) adminWatchesByPath() object {
	return object{{"path_to_session_ids", byKey(s.watchesByPath())}}
}

// setTrace stores a trace mask. It has no effect on this server.
func (a *admin) setTrace(r *http.Request) response {
	query, err := url.ParseQuery(r.URL.RawQuery)
	const need = "setTraceMask requires long traceMask argument"
	if err != nil || !query.Has("traceMask") {
		return response{fields: object{{"error", need}}}
	}
	mask, err := strconv.ParseInt(query.Get("traceMask"), 10, 64)
	if err != nil {
		return response{fields: object{{"error", need + ", got " + query.Get("traceMask")}}}
	}
	a.s.stats.trace.Store(mask)
	return response{fields: object{{"tracemask", mask}}}
}
