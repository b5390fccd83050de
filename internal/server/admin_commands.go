package server

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
)

// adminCommand describes an AdminServer command.
type adminCommand struct {
	names           []string // primary name, followed by aliases
	requiresServing bool     // fails unless the server is serving client requests
	requiresAuth    bool     // requires all permissions on the root znode
	get             func(*adminHandler, *http.Request) adminResponse

	// post is set instead of get for POST commands.
	post func(*adminHandler, http.ResponseWriter, *http.Request) adminResponse
}

// adminCommands lists the AdminServer commands of Apache ZooKeeper 3.9.
var adminCommands = []adminCommand{
	{names: []string{"configuration", "conf", "config"}, requiresServing: true, get: fieldsHandler((*Server).adminConf)},
	{names: []string{"connection_stat_reset", "crst"}, requiresServing: true, get: fieldsHandler(func(s *Server) jsonObject { s.resetConnStats(); return nil })},
	{names: []string{"connections", "cons"}, requiresServing: true, get: fieldsHandler(func(s *Server) jsonObject { return s.adminConnections(false) })},
	{names: []string{"dirs"}, requiresServing: true, get: fieldsHandler((*Server).adminDirs)},
	{names: []string{"dump"}, requiresServing: true, get: fieldsHandler((*Server).adminDump)},
	{names: []string{"environment", "env", "envi"}, get: fieldsHandler((*Server).adminEnvironment)},
	{names: []string{"get_trace_mask", "gtmk"}, get: fieldsHandler(func(s *Server) jsonObject { return jsonObject{{"tracemask", s.stats.traceMask.Load()}} })},
	{names: []string{"hash"}, requiresServing: true, get: fieldsHandler(func(*Server) jsonObject { return jsonObject{{"digests", jsonArray{}}} })},
	{names: []string{"initial_configuration", "icfg"}, requiresServing: true, get: fieldsHandler((*Server).adminInitialConfig)},
	{names: []string{"is_read_only", "isro"}, requiresServing: true, get: fieldsHandler(func(s *Server) jsonObject { return jsonObject{{"read_only", !s.hasLeader()}} })},
	{names: []string{"last_snapshot", "lsnp"}, requiresServing: true, get: fieldsHandler((*Server).adminLastSnapshot)},
	{names: []string{"leader", "lead"}, requiresServing: true, get: fieldsHandler((*Server).adminLeader)},
	{names: []string{"monitor", "mntr"}, get: fieldsHandler(func(s *Server) jsonObject { return s.monitorFields() })},
	{names: []string{"observer_connection_stat_reset", "orst"}, requiresServing: true, get: fieldsHandler(func(*Server) jsonObject { return nil })},
	{names: []string{"observers", "obsr"}, requiresServing: true, get: fieldsHandler((*Server).adminObservers)},
	{names: []string{"restore", "rest"}, requiresServing: true, requiresAuth: true, post: (*adminHandler).restore},
	{names: []string{"ruok"}, requiresServing: true, get: fieldsHandler(func(*Server) jsonObject { return nil })},
	{names: []string{"server_stats", "srvr"}, requiresServing: true, get: fieldsHandler((*Server).adminStats)},
	{names: []string{"set_trace_mask", "stmk"}, get: (*adminHandler).setTraceMask},
	{names: []string{"snapshot", "snap"}, requiresServing: true, requiresAuth: true, get: (*adminHandler).takeSnapshot},
	{names: []string{"stat_reset", "srst"}, requiresServing: true, get: fieldsHandler(func(s *Server) jsonObject { s.resetStats(); return nil })},
	{names: []string{"stats", "stat"}, requiresServing: true, get: fieldsHandler(func(s *Server) jsonObject { return append(s.adminStats(), s.adminConnections(true)...) })},
	// The list of system properties is empty, because there is no JVM.
	{names: []string{"system_properties", "sysp"}, get: fieldsHandler(func(*Server) jsonObject { return nil })},
	{names: []string{"voting_view"}, requiresServing: true, get: fieldsHandler((*Server).adminVoters)},
	{names: []string{"watch_summary", "wchs"}, requiresServing: true, get: fieldsHandler((*Server).adminWatchSummary)},
	{names: []string{"watches", "wchc"}, requiresServing: true, get: fieldsHandler((*Server).adminWatches)},
	{names: []string{"watches_by_path", "wchp"}, requiresServing: true, get: fieldsHandler((*Server).adminWatchesByPath)},
	{names: []string{"zabstate"}, get: fieldsHandler((*Server).adminZabState)},
}

func commandNamed(name string) (adminCommand, bool) {
	i := slices.IndexFunc(adminCommands, func(c adminCommand) bool { return slices.Contains(c.names, name) })
	if i < 0 {
		return adminCommand{}, false
	}
	return adminCommands[i], true
}

// fieldsHandler adapts a function that returns response fields into a GET handler.
func fieldsHandler(f func(*Server) jsonObject) func(*adminHandler, *http.Request) adminResponse {
	return func(a *adminHandler, _ *http.Request) adminResponse { return adminResponse{fields: f(a.s)} }
}

func (s *Server) adminConf() jsonObject {
	return jsonObject{
		{"client_port", portOf(s.clientListener())}, {"data_dir", s.cfg.DataDir}, {"data_log_dir", s.logDir()}, {"tick_time", s.cfg.TickTime.Milliseconds()},
		{"max_client_cnxns", s.cfg.MaxConns}, {"min_session_timeout", s.cfg.MinTimeout.Milliseconds()},
		{"max_session_timeout", s.cfg.MaxTimeout.Milliseconds()}, {"server_id", s.cfg.ID}, {"client_port_listen_backlog", -1},
	}
}

func (s *Server) adminInitialConfig() jsonObject {
	if s.cfg.Initial == "" {
		return jsonObject{{"initial_configuration", nil}}
	}
	return jsonObject{{"initial_configuration", s.cfg.Initial}}
}

func (s *Server) adminConnections(brief bool) jsonObject {
	plain, secure := jsonArray{}, jsonArray{}
	for _, c := range s.connsOldestFirst() {
		o := jsonObject{
			{"remote_socket_address", c.nc.RemoteAddr().String()}, {"interest_ops", c.interestOps(nil)}, {"outstanding_requests", c.queueLen()},
			{"packets_received", c.packetsReceived.Load()}, {"packets_sent", c.packetsSent.Load()},
		}
		if x := c.currentStats(); !brief {
			o = append(o, jsonObject{
				{"session_id", c.sessionID.Load()}, {"last_operation", x.lastOp()}, {"established", c.acceptedAt.UnixMilli()}, {"session_timeout", c.timeout.Load()},
				{"last_cxid", x.cxid - 1}, {"last_zxid", x.lastZxid()}, {"last_response_time", x.lastReplyAt.Milliseconds()}, {"last_latency", x.latency.Milliseconds()},
				{"min_latency", x.min.Milliseconds()}, {"avg_latency", x.average().Milliseconds()}, {"max_latency", x.max.Milliseconds()},
			}...)
		}

		if _, ok := c.nc.(*tls.Conn); ok {
			secure = append(secure, o)
		} else {
			plain = append(plain, o)
		}
	}
	return jsonObject{{"connections", plain}, {"secure_connections", secure}}
}

func (s *Server) adminDirs() jsonObject {
	return jsonObject{{"datadir_size", dirSize(s.cfg.DataDir)}, {"logdir_size", dirSize(s.logDir())}}
}

func (s *Server) adminDump() jsonObject {
	s.mu.RLock()
	ephemerals := s.tree.AllEphemerals()
	s.mu.RUnlock()
	return jsonObject{{"expiry_time_to_session_ids", sortedJSONObject(s.sessionsByExpiry())}, {"session_id_to_ephemeral_paths", sortedJSONObject(ephemerals)}}
}

// sortedJSONObject converts a map of slices to a JSON object with sorted keys.
func sortedJSONObject[K int64 | string, V any](m map[K][]V) jsonObject {
	o := make(jsonObject, 0, len(m))
	for _, k := range sortedKeys(m) {
		o = append(o, keyValue{fmt.Sprint(k), toJSONArray(m[k])})
	}
	return o
}

func (s *Server) adminEnvironment() jsonObject {
	var o jsonObject
	for _, p := range s.environment() {
		o = append(o, keyValue{p.key, p.value})
	}
	return o
}

// adminLastSnapshot returns the zxid and Unix time of the last snapshot that this server has written since it
// started.
func (s *Server) adminLastSnapshot() jsonObject {
	last := s.stats.lastSnap.Load()
	if last == nil {
		return jsonObject{{"zxid", fmt.Sprintf("%x", uint64(1<<64-1))}, {"timestamp", -1}}
	}
	return jsonObject{{"zxid", fmt.Sprintf("%x", uint64(last.zxid))}, {"timestamp", last.when.Unix()}}
}

func (s *Server) adminWatchSummary() jsonObject {
	conns, paths, watches := s.watchSummary()
	return jsonObject{{"num_connections", conns}, {"num_paths", paths}, {"num_total_watches", watches}}
}

func (s *Server) adminWatches() jsonObject {
	return jsonObject{{"session_id_to_watched_paths", sortedJSONObject(s.watchesBySession())}}
}

func (s *Server) adminWatchesByPath() jsonObject {
	return jsonObject{{"path_to_session_ids", sortedJSONObject(s.watchesByPath())}}
}

// setTraceMask stores a trace mask. It has no effect on this server.
func (a *adminHandler) setTraceMask(r *http.Request) adminResponse {
	query, err := url.ParseQuery(r.URL.RawQuery)
	const need = "setTraceMask requires long traceMask argument"
	if err != nil || !query.Has("traceMask") {
		return adminResponse{fields: jsonObject{{"error", need}}}
	}
	mask, err := strconv.ParseInt(query.Get("traceMask"), 10, 64)
	if err != nil {
		return adminResponse{fields: jsonObject{{"error", need + ", got " + query.Get("traceMask")}}}
	}
	a.s.stats.traceMask.Store(mask)
	return adminResponse{fields: jsonObject{{"tracemask", mask}}}
}
