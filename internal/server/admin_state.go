package server

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

// slowFsyncThreshold is the threshold above which Apache ZooKeeper counts an fsync as slow.
const slowFsyncThreshold = time.Second

func (s *Server) adminStats() jsonObject {
	st := s.status.Load()
	s.mu.RLock()
	zxid, nodes := s.tree.LastZxid(), s.tree.NodeCount()
	s.mu.RUnlock()

	lat, replies := s.stats.latency(), sizeStatsJSON(s.replySizes())
	o := jsonObject{
		{"version", s.version()}, {"read_only", s.mode(st) == modeReadOnly},
		{"server_stats", jsonObject{
			{"packets_sent", s.stats.sent.Load()}, {"packets_received", s.stats.received.Load()}, {"fsync_threshold_exceed_count", s.stats.slowSyncs.Load()},
			{"client_response_stats", replies}, {"provider_null", false}, {"server_state", s.mode(st)}, {"outstanding_requests", s.outstandingRequests()},
			{"min_latency", lat.Min.Milliseconds()}, {"avg_latency", float64(lat.Average()) / float64(time.Millisecond)}, {"max_latency", lat.Max.Milliseconds()},
			{"data_dir_size", dirSize(s.cfg.DataDir)}, {"log_dir_size", dirSize(s.logDir())}, {"last_processed_zxid", zxid}, {"num_alive_client_connections", len(s.clients())},
			{"uptime", time.Since(s.startedAt).Milliseconds()}, {"auth_failed_count", s.stats.authFailed.Load()},
		}},
		{"client_response", replies},
	}
	if s.mode(st) == "leader" {
		o = append(o, keyValue{"proposal_stats", sizeStatsJSON(s.stats.proposalSizes.load())})
	}
	return append(o, keyValue{"node_count", nodes})
}

func sizeStatsJSON(b sizeStats) jsonObject {
	last, lo, hi := b.lastMinMax()
	return jsonObject{{"last_buffer_size", last}, {"min_buffer_size", lo}, {"max_buffer_size", hi}}
}

// member returns the ensemble member with the given ID, and reports whether it exists.
func (s *Server) member(id uint64) (Peer, bool) {
	for _, p := range s.node.Members() {
		if p.ID == id {
			return p, true
		}
	}
	return Peer{}, false
}

func (s *Server) adminLeader() jsonObject {
	st := s.status.Load()
	if s.mode(st) == "standalone" {
		return jsonObject{{"error", "server is not initialized"}}
	}
	ip := ""
	if p, ok := s.member(st.Leader); ok {
		ip, _, _ = net.SplitHostPort(p.Addr) // ip stays empty if the leader has no address
	}
	return jsonObject{{"is_leader", st.Leader == st.ID}, {"leader_id", st.Leader}, {"leader_ip", ip}}
}

// adminVoters returns the voting members. Other servers' client addresses are included only if they are
// configured.
func (s *Server) adminVoters() jsonObject {
	voters := jsonObject{}
	if !s.isStandalone() {
		for _, p := range s.node.Members() {
			if p.Observer {
				continue
			}

			elections := jsonArray{}
			if p.Election != "" {
				elections = jsonArray{p.Election}
			}
			client, _, _ := strings.Cut(p.Client, ";")
			if p.ID == s.cfg.ID {
				client = s.clientAddress()
			}
			voters = append(voters, keyValue{strconv.FormatUint(p.ID, 10), jsonObject{
				{"server_addresses", jsonArray{p.Addr}}, {"election_addresses", elections}, {"client_address", client}, {"learner_type", "participant"},
			}})
		}
	}
	return jsonObject{{"current_config", voters}}
}

// adminObservers returns the observers that follow this server. The list is empty except on the leader.
func (s *Server) adminObservers() jsonObject {
	all := jsonArray{}
	learners, _ := s.node.Learners()
	for _, p := range learners {
		if p.Observer {
			all = append(all, jsonObject{{"remote_socket_address", p.Addr}, {"sid", p.ID}})
		}
	}
	return jsonObject{{"synced_observers", len(all)}, {"observers", all}}
}

// adminZabState implements the AdminServer's zabstate command. This server uses Raft instead of Zab and has
// no discovery or synchronization phase, so a serving member always reports "broadcast".
func (s *Server) adminZabState() jsonObject {
	st := s.status.Load()
	p, ok := s.member(s.cfg.ID)
	if s.isStandalone() || !s.hasLeader() || !ok {
		return jsonObject{{"voting", false}, {"zabstate", ""}}
	}

	s.mu.RLock()
	zxid := s.tree.LastZxid()
	s.mu.RUnlock()

	o := jsonObject{{"myid", s.cfg.ID}, {"is_leader", st.Leader == st.ID}, {"quorum_address", multiAddressJSON(p.Addr)}}
	if p.Election != "" {
		o = append(o, keyValue{"election_address", multiAddressJSON(p.Election)})
	}
	return append(o, jsonObject{
		{"client_address", s.clientAddress()}, {"voting", !p.Observer}, {"last_zxid", fmt.Sprintf("0x%x", uint64(zxid))},
		{"zab_epoch", uint64(zxid) >> 32}, {"zab_counter", zxid & 0xffffffff}, {"zabstate", "broadcast"},
	}...)
}

// multiAddressJSON returns the JSON object with which Apache ZooKeeper describes a server's addresses. Apache
// ZooKeeper allows several addresses per server; here every list has one element.
func multiAddressJSON(addr string) jsonObject {
	host, port, _ := net.SplitHostPort(addr) // a member's address is always host:port
	n, _ := strconv.Atoi(port)
	return jsonObject{
		{"empty", false}, {"all_addresses", jsonArray{addr}}, {"wildcard_addresses", jsonArray{net.JoinHostPort("0.0.0.0", port)}}, {"all_ports", jsonArray{n}},
		{"all_host_strings", jsonArray{host}}, {"reachable_address", addr}, {"all_reachable_addresses", jsonArray{addr}},
		{"all_reachable_addresses_or_all", jsonArray{addr}}, {"reachable_or_one", addr}, {"one", addr},
	}
}
