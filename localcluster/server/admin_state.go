package server

import (
	"fmt"
	"net"
	"strconv"
	"time"
)

// slowSync is the threshold above which Apache ZooKeeper counts an fsync as slow.
const slowSync = time.Second

func (s *Server) adminStats() object {
	st := s.status.Load()
	s.mu.RLock()
	zxid, nodes := s.tree.LastZxid(), s.tree.NodeCount()
	s.mu.RUnlock()
	lat, replies := s.stats.latency(), sizesOf(s.replySizes())
	o := object{
		{"version", s.version()}, {"read_only", false},
		{"server_stats", object{
			{"packets_sent", s.stats.sent.Load()}, {"packets_received", s.stats.received.Load()}, {"fsync_threshold_exceed_count", s.stats.slowSyncs.Load()},
			{"client_response_stats", replies}, {"provider_null", false}, {"server_state", s.mode(st)}, {"outstanding_requests", s.outstanding()},
			{"min_latency", lat.Min.Milliseconds()}, {"avg_latency", float64(lat.Average()) / float64(time.Millisecond)}, {"max_latency", lat.Max.Milliseconds()},
			{"data_dir_size", dirSize(s.cfg.DataDir)}, {"log_dir_size", dirSize(s.logDir())}, {"last_processed_zxid", zxid}, {"num_alive_client_connections", len(s.clients())},
			{"uptime", time.Since(s.started).Milliseconds()}, {"auth_failed_count", s.stats.authFailed.Load()},
		}},
		{"client_response", replies},
	}
	if s.mode(st) == "leader" {
		o = append(o, keyValue{"proposal_stats", sizesOf(s.stats.proposals.load())})
	}
	return append(o, keyValue{"node_count", nodes})
}

func sizesOf(b sizeStats) object {
	last, lo, hi := b.reported()
	return object{{"last_buffer_size", last}, {"min_buffer_size", lo}, {"max_buffer_size", hi}}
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

func (s *Server) adminLeader() object {
	st := s.status.Load()
	if s.mode(st) == "standalone" {
		return object{{"error", "server is not initialized"}}
	}
	ip := ""
	if p, ok := s.member(st.Leader); ok {
		ip, _, _ = net.SplitHostPort(p.Addr) // ip stays empty if the leader has no address
	}
	return object{{"is_leader", st.Leader == st.ID}, {"leader_id", st.Leader}, {"leader_ip", ip}}
}

// adminVoters returns the voting members. Other servers' client addresses are included only if they are
// configured.
func (s *Server) adminVoters() object {
	voters := object{}
	if !s.isStandalone() {
		for _, p := range s.node.Members() {
			if p.Observer {
				continue
			}
			elections := list{}
			if p.Election != "" {
				elections = list{p.Election}
			}
			client := p.Client
			if p.ID == s.cfg.ID {
				client = s.clientAddress()
			}
			voters = append(voters, keyValue{strconv.FormatUint(p.ID, 10), object{
				{"server_addresses", list{p.Addr}}, {"election_addresses", elections}, {"client_address", client}, {"learner_type", "participant"},
			}})
		}
	}
	return object{{"current_config", voters}}
}

// adminObservers returns the observers that follow this server. The list is empty except on the leader.
func (s *Server) adminObservers() object {
	all := list{}
	learners, _ := s.node.Learners()
	for _, p := range learners {
		if p.Observer {
			all = append(all, object{{"remote_socket_address", p.Addr}, {"sid", p.ID}})
		}
	}
	return object{{"synced_observers", len(all)}, {"observers", all}}
}

// adminZabState implements the AdminServer's zabstate command. This server uses Raft instead of Zab and has
// no discovery or synchronization phase, so a serving member always reports "broadcast".
func (s *Server) adminZab() object {
	st := s.status.Load()
	p, ok := s.member(s.cfg.ID)
	if s.isStandalone() || !s.serving() || !ok {
		return object{{"voting", false}, {"zabstate", ""}}
	}
	s.mu.RLock()
	zxid := s.tree.LastZxid()
	s.mu.RUnlock()
	o := object{{"myid", s.cfg.ID}, {"is_leader", st.Leader == st.ID}, {"quorum_address", addressOf(p.Addr)}}
	if p.Election != "" {
		o = append(o, keyValue{"election_address", addressOf(p.Election)})
	}
	return append(o, object{
		{"client_address", s.clientAddress()}, {"voting", !p.Observer}, {"last_zxid", fmt.Sprintf("0x%x", uint64(zxid))},
		{"zab_epoch", uint64(zxid) >> 32}, {"zab_counter", zxid & 0xffffffff}, {"zabstate", "broadcast"},
	}...)
}

// multiAddressJSON returns the JSON object with which Apache ZooKeeper describes a server's addresses. Apache
// ZooKeeper allows several addresses per server; here every list has one element.
func addressOf(addr string) object {
	host, port, _ := net.SplitHostPort(addr) // a member's address is always host:port
	n, _ := strconv.Atoi(port)
	return object{
		{"empty", false}, {"all_addresses", list{addr}}, {"wildcard_addresses", list{net.JoinHostPort("0.0.0.0", port)}}, {"all_ports", list{n}},
		{"all_host_strings", list{host}}, {"reachable_address", addr}, {"all_reachable_addresses", list{addr}},
		{"all_reachable_addresses_or_all", list{addr}}, {"reachable_or_one", addr}, {"one", addr},
	}
}
