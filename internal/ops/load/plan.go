// Package load benchmarks an ensemble. [Run] sends the requests described by a [Plan] and returns the
// throughput and latency as a [Result].
//
// The test znodes are ephemeral children of one container znode, so the servers delete them even if the
// program is killed.
package load

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Op is a kind of request.
type Op string

// The request types. A [Mix] cannot contain Delete. Instead, each worker alternates between creating a znode
// and deleting it, which keeps the number of znodes stable.
const (
	Get    Op = "get"
	Set    Op = "set"
	Exists Op = "exists"
	List   Op = "ls"
	Create Op = "create"
	Delete Op = "delete"
)

// Ops lists all request types, in the order in which they appear in a [Result].
var Ops = []Op{Get, Set, Exists, List, Create, Delete}

// Share is the relative frequency of one request type.
type Share struct {
	Op     Op
	Weight int
}

// Mix is a weighted list of request types.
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
			return nil, fmt.Errorf("unknown request type %q: must be get, set, exists, ls or create", name)
		}

		if seen[share.Op] {
			return nil, fmt.Errorf("%s is listed twice", name)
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

// String formats m in the syntax of [ParseMix].
func (m Mix) String() string {
	parts := make([]string, len(m))
	for i, s := range m {
		parts[i] = fmt.Sprintf("%s=%d", s.Op, s.Weight)
	}
	return strings.Join(parts, ",")
}

// MarshalText formats m as [Mix.String] does.
func (m Mix) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalText parses text with [ParseMix].
func (m *Mix) UnmarshalText(text []byte) (err error) {
	*m, err = ParseMix(string(text))
	return err
}

// Plan describes the workload of a run.
type Plan struct {
	Mix         Mix           `json:"mix"`
	Sizes       []int         `json:"sizes"`       // value sizes in bytes, used equally often
	Znodes      int           `json:"znodes"`      // the number of targets for get, set and exists
	Connections int           `json:"connections"` // sessions
	InFlight    int           `json:"inFlight"`    // concurrent requests per connection
	Rate        float64       `json:"rate"`        // target requests per second; 0 is unlimited
	Duration    time.Duration `json:"duration"`    // nanoseconds
}

// ErrPlan indicates that a [Plan] is invalid or would harm the servers.
var ErrPlan = errors.New("invalid benchmark settings")

// Limits on a Plan. Ephemeral znodes are limited per connection because closing a session is a single
// transaction that lists all of them, and a transaction cannot exceed jute.maxbuffer, usually 1 MB.
const (
	maxZnodesPerConn   = 5000      // ephemeral znodes per connection
	maxTotalValueBytes = 256 << 20 // bytes of all values: the servers keep them in memory
	maxRate            = 1_000_000
)

// Check returns an error that wraps [ErrPlan] if the plan is invalid.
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
		return fmt.Errorf("%w: the duration and the numbers of znodes, connections and requests in flight must be positive, and at least one request type and size is required", ErrPlan)
	case math.IsNaN(p.Rate) || p.Rate < 0 || p.Rate > maxRate:
		return fmt.Errorf("%w: the rate must be from 0 to %d requests per second", ErrPlan, maxRate)
	case p.Znodes > maxZnodesPerConn*p.Connections:
		return fmt.Errorf("%w: %d znodes need at least %d connections, because each connection is limited to %d ephemeral znodes", ErrPlan, p.Znodes, (p.Znodes+maxZnodesPerConn-1)/maxZnodesPerConn, maxZnodesPerConn)
	case sum/len(p.Sizes) > maxTotalValueBytes/p.Znodes:
		return fmt.Errorf("%w: %d values of this size need more than %d MB of the servers' memory", ErrPlan, p.Znodes, maxTotalValueBytes>>20)
	}
	return nil
}

// Like reports whether p and q are equal except for Duration, so that their results are comparable.
func (p *Plan) Like(q *Plan) bool {
	return p.Mix.String() == q.Mix.String() && slices.Equal(p.Sizes, q.Sizes) && p.Znodes == q.Znodes &&
		p.Connections == q.Connections && p.InFlight == q.InFlight && p.Rate == q.Rate
}
