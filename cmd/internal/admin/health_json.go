package admin

import (
	"fmt"
	"time"

	"github.com/zooctl/zooctl/ops/health"
)

// healthJSON is the JSON and YAML output of the health command.
type healthJSON struct {
	Verdict  string        `json:"verdict"`
	Troubles []problemJSON `json:"troubles"`
	Time     time.Time     `json:"time"`
	Servers  []serverJSON  `json:"servers"`
	Voters   *int          `json:"voters"` // Voters, InSync and Unasked are nil if unknown
	InSync   *int          `json:"in_sync"`
	Unasked  *int          `json:"unasked"`
	Gaps     []string      `json:"gaps"` // notes about members that could not be checked
}

type problemJSON struct {
	Level  string `json:"level"`
	Server string `json:"server,omitempty"`
	What   string `json:"what"`
}

// serverJSON is one server in healthJSON. Metrics uses the AdminServer's metric names.
type serverJSON struct {
	Server  string             `json:"server"`
	Serves  bool               `json:"serves"`
	Error   string             `json:"error,omitempty"`
	ID      *int64             `json:"id,omitempty"`
	Role    string             `json:"role,omitempty"`
	Version string             `json:"version,omitempty"`
	Zxid    string             `json:"zxid,omitempty"`
	Opened  float64            `json:"session_ms,omitempty"`
	Synced  float64            `json:"sync_ms,omitempty"`
	Metrics map[string]float64 `json:"metrics"`
	Unseen  map[string]string  `json:"unseen,omitempty"` // the reason for each unanswered query
	Aliases []string           `json:"aliases,omitempty"`
	// Behind holds the IDs of the servers behind this address, if it is a load balancer.
	Behind []int64 `json:"behind,omitempty"`
}

func newHealthJSON(s *health.Picture, v health.Verdict) healthJSON {
	h := healthJSON{Verdict: v.Level.String(), Troubles: []problemJSON{}, Time: s.Time.UTC(), Gaps: append([]string{}, s.Gaps()...)}
	if s.Census != nil && !s.Assumed {
		h.Voters, h.Unasked = new(len(s.Census.Voters)), new(s.Unasked())
	}
	if n, known := votersInSync(s); known {
		h.InSync = &n
	}

	for _, t := range v.Troubles {
		h.Troubles = append(h.Troubles, problemJSON{t.Level.String(), t.Server, t.What})
	}

	for _, x := range s.Servers {
		j := serverJSON{
			Server:  x.Address,
			Serves:  x.Err == nil,
			Role:    string(x.Role),
			Version: x.Version,
			Opened:  millis(x.Opened),
			Synced:  millis(x.Synced),
			Metrics: x.Metrics,
			Aliases: x.Aliases,
			Behind:  x.Behind,
		}
		if id, known := knownServerID(x); known {
			j.ID = &id
		}
		if x.Err != nil {
			j.Error = x.Err.Error()
		}
		if x.Zxid != 0 {
			j.Zxid = fmt.Sprintf("0x%x", uint64(x.Zxid))
		}
		for _, u := range x.Unseen {
			if j.Unseen == nil {
				j.Unseen = map[string]string{}
			}
			j.Unseen[u.What] = u.Why
		}

		h.Servers = append(h.Servers, j)
	}

	return h
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
