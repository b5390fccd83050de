// Package load puts load on an ensemble and measures how long the requests take.
//
// All znodes that it makes are ephemeral, below one container, so that the servers delete them even if
// the program is killed.
package load

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Op is a kind of request.
type Op string

// The kinds of requests. A mix names the first five: a worker that is to create a znode deletes, the
// next time, the one that it has created, so that their number stays the same.
const (
	Get    Op = "get"
	Set    Op = "set"
	Exists Op = "exists"
	List   Op = "ls"
	Create Op = "create"
	Delete Op = "delete"
)

// Ops lists all kinds, in the order of results.
var Ops = []Op{Get, Set, Exists, List, Create, Delete}

// Share is how often a kind of request comes, compared with the others.
type Share struct {
	Op     Op
	Weight int
}

// Mix says which requests a load consists of.
type Mix []Share

// ParseMix reads a mix such as "get=90,set=10".
func ParseMix(s string) (Mix, error) {
	var m Mix
	seen := make(map[Op]bool)
	for part := range strings.SplitSeq(s, ",") {
		name, number, weighted := strings.Cut(part, "=")
		share := Share{Op: Op(name), Weight: 1}
		switch share.Op {
		case Get, Set, Exists, List, Create:
		default:
			return nil, fmt.Errorf("%q is none of get, set, exists, ls and create", name)
		}
		if seen[share.Op] {
			return nil, fmt.Errorf("%s is there twice", name)
		}
		seen[share.Op] = true
		if weighted {
			n, err := strconv.Atoi(number)
			if err != nil || n < 1 || n > maxWeight {
				return nil, fmt.Errorf("%q is not a number from 1 to %d", number, maxWeight)
			}
			share.Weight = n
		}
		m = append(m, share)
	}
	return m, nil
}

const maxWeight = 1_000_000

// String writes m as [ParseMix] reads it.
func (m Mix) String() string {
	parts := make([]string, len(m))
	for i, s := range m {
		parts[i] = fmt.Sprintf("%s=%d", s.Op, s.Weight)
	}
	return strings.Join(parts, ",")
}

// MarshalText writes m.
func (m Mix) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalText reads m.
func (m *Mix) UnmarshalText(text []byte) (err error) {
	*m, err = ParseMix(string(text))
	return err
}

// Plan is the load of one run.
type Plan struct {
	Mix         Mix           `json:"mix"`
	Sizes       []int         `json:"sizes"`       // bytes of the values, each as often as the others
	Znodes      int           `json:"znodes"`      // the number of targets for get, set and exists
	Connections int           `json:"connections"` // sessions
	InFlight    int           `json:"inFlight"`    // requests of a connection at the same time
	Rate        float64       `json:"rate"`        // planned requests per second; 0 is as many as the servers answer
	Duration    time.Duration `json:"duration"`    // nanoseconds
}

// ErrPlan means that a load is invalid or would harm the servers.
var ErrPlan = errors.New("invalid load plan")

// The servers close a session in one transaction that names all of its ephemeral znodes, and no
// transaction may be longer than jute.maxbuffer, usually 1 MB.
const (
	maxOwned = 5000      // znodes of a connection
	maxData  = 256 << 20 // bytes of all values: the servers keep them in memory
	maxRate  = 1_000_000
)

// Check refuses a plan that cannot be run.
func (p *Plan) Check() error {
	sum := 0
	for _, size := range p.Sizes {
		if size < 0 {
			return fmt.Errorf("%w: size must not be negative", ErrPlan)
		}
		sum += size
	}
	switch {
	case len(p.Mix) == 0 || len(p.Sizes) == 0 || p.Znodes < 1 || p.Connections < 1 || p.InFlight < 1 || p.Duration <= 0:
		return fmt.Errorf("%w: it needs a duration, and at least one znode, connection and request in flight", ErrPlan)
	case p.Rate < 0 || p.Rate > maxRate:
		return fmt.Errorf("%w: the rate must be from 0 to %d requests per second", ErrPlan, maxRate)
	case p.Znodes > maxOwned*p.Connections:
		return fmt.Errorf("%w: %d znodes need %d connections, because a session can own %d", ErrPlan, p.Znodes, (p.Znodes+maxOwned-1)/maxOwned, maxOwned)
	case sum/len(p.Sizes) > maxData/p.Znodes:
		return fmt.Errorf("%w: %d values of this size need more than %d MB of the servers' memory", ErrPlan, p.Znodes, maxData>>20)
	}
	return nil
}

// Like reports whether two runs can be compared: they differ in their duration at most.
func (p *Plan) Like(q *Plan) bool {
	return p.Mix.String() == q.Mix.String() && slices.Equal(p.Sizes, q.Sizes) && p.Znodes == q.Znodes &&
		p.Connections == q.Connections && p.InFlight == q.InFlight && p.Rate == q.Rate
}
