// Package summary aggregates proxy traffic by operation and path pattern, in bounded memory. It also detects
// polling and thundering herds.
package summary

import (
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/data/pathstats"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

// maxRows limits the rows per pattern, because a client can send arbitrary opcodes.
const maxRows = 64

// Summary accumulates statistics about the requests, watch events and sessions that pass through the proxy.
type Summary struct {
	startedAt time.Time

	mu               sync.Mutex
	patterns         *pathstats.Aggregator[rows]
	rowsWithoutPath  rows
	total            counters // totals over all requests
	sessions, events int64
	pollDetector     pollDetector
	herdDetector     herdDetector
}

// operation is the key of a row: a request, an operation inside a multi, a watch event or a four-letter word.
// The zero value is the overflow row, used once maxRows is reached.
type operation struct {
	kind           operationKind
	op, subOp      wire.Op
	event          wire.EventType
	fourLetterWord string
}

type operationKind int

const (
	kindOther operationKind = iota
	kindRequest
	kindMultiSubOp
	kindEvent
	kindFourLetterWord
)

func (o operation) name() string {
	switch o.kind {
	case kindRequest:
		return traffic.OpName(o.op)
	case kindMultiSubOp:
		return traffic.MultiOpName(o.op, o.subOp)
	case kindEvent:
		return traffic.EventName(o.event)
	case kindFourLetterWord:
		return "word:" + o.fourLetterWord
	}
	return "other"
}

// rows holds the counters of one path pattern, with one row per operation.
type rows []*row

type row struct {
	operation
	counters
}

func (rs *rows) getOrAdd(o operation) *counters {
	for _, r := range *rs {
		if r.operation == o {
			return &r.counters
		}
	}
	if len(*rs) >= maxRows && o != (operation{}) {
		return rs.getOrAdd(operation{})
	}
	r := &row{operation: o}
	*rs = append(*rs, r)
	return &r.counters
}

func mergeRows(into, from *rows) {
	for _, r := range *from {
		into.getOrAdd(r.operation).merge(&r.counters)
	}
}

type counters struct {
	count, sentBytes, receivedBytes int64
	errors                          map[string]int64 // number of failures by result name, such as "NoNode"
	latencies                       latencyHistogram
	polls                           pollStats
	herds                           herdStats
}

func (c *counters) addErrors(result string, n int64) {
	if c.errors == nil {
		c.errors = make(map[string]int64)
	}
	c.errors[result] += n
}

func (c *counters) merge(from *counters) {
	c.count += from.count
	c.sentBytes += from.sentBytes
	c.receivedBytes += from.receivedBytes
	for result, n := range from.errors {
		c.addErrors(result, n)
	}
	c.latencies.merge(&from.latencies)
	c.polls.merge(from.polls)
	c.herds.merge(from.herds)
}

// addStep counts one operation of r, which is either the request itself or an operation inside a multi.
func (c *counters) addStep(r *traffic.Request, s *traffic.Step, sent, received int) {
	c.count++
	c.sentBytes += int64(sent)
	c.receivedBytes += int64(received)
	if r.Lost || r.Code != wire.CodeOK || s.Code != wire.CodeOK {
		c.addErrors(r.Result(s), 1)
	}
	if !r.Lost {
		c.latencies.add(r.Latency)
	}
}

// New returns an empty summary.
func New() *Summary { return &Summary{startedAt: time.Now(), patterns: pathstats.New(mergeRows)} }

// Add counts an event. It is safe for concurrent use.
func (s *Summary) Add(event traffic.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch e := event.(type) {
	case *traffic.Request:
		s.addRequest(e)
	case *traffic.Notification:
		s.events++
		c := s.countersFor(e.Path, operation{kind: kindEvent, event: e.Type})
		c.count, c.receivedBytes = c.count+1, c.receivedBytes+int64(e.Received)
		c.herds.merge(s.herdDetector.add(e))
	case *traffic.FourLetterCommand: // servers also count four-letter words as requests
		s.total.count++
		s.rowsWithoutPath.getOrAdd(operation{kind: kindFourLetterWord, fourLetterWord: e.Word}).count++
	case *traffic.SessionChange:
		if e.State == traffic.Opened {
			s.sessions++
		}
	}
}

func (s *Summary) addRequest(r *traffic.Request) {
	s.total.addStep(r, &r.Step, r.Sent, r.Received)
	s.addStep(r, &r.Step, operation{kind: kindRequest, op: r.Op}, r.Sent, r.Received)
	for i := range r.Parts {
		part := &r.Parts[i]
		sent := 0
		received := 0
		if part.ValueSize != nil && traffic.IsRead(part.Op) {
			received = *part.ValueSize
		} else if part.ValueSize != nil {
			sent = *part.ValueSize
		}
		s.addStep(r, part, operation{kind: kindMultiSubOp, op: r.Op, subOp: part.Op}, sent, received)
	}
}

func (s *Summary) addStep(r *traffic.Request, step *traffic.Step, o operation, sent, received int) {
	c := s.countersFor(step.Path, o)
	c.addStep(r, step, sent, received)
	if traffic.IsRead(step.Op) && !r.Lost {
		c.polls.merge(s.pollDetector.add(r.Session, step, r.Time.Sub(s.startedAt)))
	}
}

// countersFor returns the counters for a path and operation. The pointer is valid only until the next call.
func (s *Summary) countersFor(path string, o operation) *counters {
	if !strings.HasPrefix(path, "/") {
		return s.rowsWithoutPath.getOrAdd(o)
	}
	return s.patterns.CountersFor(path).getOrAdd(o)
}
