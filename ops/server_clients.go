package ops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// ErrClientsUnavailable means that no server lists its clients.
var ErrClientsUnavailable = errors.New("cannot get client addresses from any server")

const clientsTimeout = 2 * time.Second // limit for each server

// Client is one connection to a server.
type Client struct {
	Address     string
	Session     int64 // 0 for a connection without a session, such as a monitor that sends a four-letter word
	Since       time.Time
	Timeout     time.Duration // session timeout
	Received    int64         // requests, including pings
	Sent        int64
	Outstanding int64
	LastOp      string // as ZooKeeper abbreviates it: PING, GETD, …
	AvgLatency  time.Duration
	MaxLatency  time.Duration
}

// Clients returns the client address of each session, keyed by session ID. It calls [AskClients] for every
// server in [Config.Servers], and fails with [ErrClientsUnavailable] only if all of those calls fail.
func (c *Conn) Clients(ctx context.Context, adminPort int) (map[int64]string, error) {
	all := make(map[int64]string)
	var reason error
	listed := false
	var mu sync.Mutex
	var wg sync.WaitGroup

	ctx, cancel := context.WithTimeout(ctx, clientsTimeout)
	defer cancel()

	servers, _ := dns.PollServers(ctx, c.cfg.Servers) // the session was opened with a good answer
	for _, server := range servers {
		wg.Go(func() {
			some, err := AskClients(ctx, server, c.cfg.TLS, adminPort)

			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				reason = fmt.Errorf("%s: %w", server, err)
				return
			}
			listed = true
			for _, client := range some {
				all[client.Session] = client.Address
			}
		})
	}
	wg.Wait()

	delete(all, 0)
	if !listed {
		return nil, wrapError("stat", "", fmt.Errorf("%w: %w", ErrClientsUnavailable, reason))
	}
	return all, nil
}

// AskClients returns the connections of one server. It sends the four-letter word cons. If that is not allowed
// and adminPort is not 0, it asks the AdminServer.
func AskClients(ctx context.Context, server string, secure *TLS, adminPort int) ([]Client, error) {
	text, err := FourLetterWord(ctx, server, secure, "cons")
	if err == nil {
		if all := parseCons(text); len(all) > 0 { // a valid list is never empty, because it includes this connection
			return all, nil
		}
		err = errors.New(strings.TrimSpace(text[:min(len(text), 200)]))
	}

	if adminPort == 0 {
		return nil, err
	}
	answer, err := AdminCommand(ctx, server, adminPort, "connections")
	if err != nil {
		return nil, err
	}
	return parseConnections(answer)
}

// consLine matches one client in the output of cons:
//
//	/127.0.0.1:33262[1](queued=0,recved=6,sent=6,sid=0x100010ff9c00001,lop=PING,…)
//
// ClickHouse Keeper omits the slash and the brackets.
var consLine = lazyregexp.New(`(?m)^\s*/?([^\n(]+:\d+)(?:\[[0-9a-f]+\])?\(([^\n]*)\)\r?$`)

// parseCons parses the answer to cons.
func parseCons(text string) []Client {
	var all []Client
	for _, m := range consLine().FindAllStringSubmatch(text, -1) {
		all = append(all, parseClient(m[1], m[2]))
	}
	return all
}

func parseClient(address, fields string) Client {
	c := Client{Address: address}
	for field := range strings.SplitSeq(fields, ",") {
		key, value, _ := strings.Cut(field, "=")
		n, _ := strconv.ParseInt(value, 10, 64) // only numeric fields use n
		switch key {
		case "sid":
			id, _ := strconv.ParseUint(strings.TrimPrefix(value, "0x"), 16, 64) // 0 if there is no session

			// ClickHouse Keeper uses -1 for no session.
			if int64(id) != -1 {
				c.Session = int64(id)
			}
		case "lop":
			c.LastOp = value
		case "queued":
			c.Outstanding = n
		case "recved":
			c.Received = n
		case "sent":
			c.Sent = n
		case "est":
			c.Since = time.UnixMilli(n)
		case "to":
			c.Timeout = millis(n)
		case "avglat":
			c.AvgLatency = millis(n)
		case "maxlat":
			c.MaxLatency = millis(n)
		}
	}
	return c
}

// parseConnections parses the response to the AdminServer's "connections" command.
func parseConnections(answer []byte) ([]Client, error) {
	type connection struct {
		Address     string  `json:"remote_socket_address"`
		Session     int64   `json:"session_id"`
		Established int64   `json:"established"`
		Timeout     int64   `json:"session_timeout"`
		Received    int64   `json:"packets_received"`
		Sent        int64   `json:"packets_sent"`
		Outstanding int64   `json:"outstanding_requests"`
		LastOp      string  `json:"last_operation"`
		Average     float64 `json:"avg_latency"`
		Longest     int64   `json:"max_latency"`
	}
	var listed struct {
		Plain  []connection `json:"connections"`
		Secure []connection `json:"secure_connections"`
	}

	if err := json.Unmarshal(answer, &listed); err != nil {
		return nil, err
	}

	all := []Client{}
	for _, c := range append(listed.Plain, listed.Secure...) {
		all = append(all, Client{
			Address:     strings.TrimPrefix(c.Address, "/"),
			Session:     c.Session,
			Since:       time.UnixMilli(c.Established),
			Timeout:     millis(c.Timeout),
			Received:    c.Received,
			Sent:        c.Sent,
			Outstanding: c.Outstanding,
			LastOp:      c.LastOp,
			AvgLatency:  time.Duration(c.Average * float64(time.Millisecond)),
			MaxLatency:  millis(c.Longest),
		})
	}
	return all, nil
}

func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
