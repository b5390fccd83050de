package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// scaleFactor is the ratio between the large and the small size at which latency is measured.
const scaleFactor = 100

// The large sizes at which latency is measured. A server that scales well is as fast at these sizes as at
// sizes that are scaleFactor times smaller.
const (
	manyNodes    = 1_000_000
	manyChildren = 100_000 // of one parent
	manySessions = 5_000
	manyWatches  = 10_000 // on one znode, two per session
)

// watchTriggerCount is the number of times that the watches are triggered.
const watchTriggerCount = 5

// scaleBenchmark measures how latency grows with the number of znodes, sessions and watches.
type scaleBenchmark struct {
	ensemble *ensemble
	options  *options
	samples  *sampleSet
	conn     *zk.Conn // connected to the leader
	loader   *treeLoader
	next     int // counter for naming probe znodes
}

// measureScale measures latency while the ensemble's state grows.
func measureScale(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	leader, _, err := e.leaderAndFollower()
	if err != nil {
		return err
	}

	s := &scaleBenchmark{ensemble: e, options: o, samples: f, loader: &treeLoader{rawSession: rawSession{addr: leader.Address}}}
	if s.conn, err = connect(ctx, leader.Address); err != nil {
		return err
	}
	defer s.conn.Close()

	if err := s.loader.connect(ctx); err != nil {
		return err
	}
	defer s.loader.disconnect()

	for _, path := range []string{"/scale", "/scale/probe", "/scale/watched", "/scale/children", "/scale/nodes"} {
		if err := create(s.conn, path, make([]byte, valueSize)); err != nil {
			return err
		}
	}

	return errors.Join(s.measureSessions(ctx), s.measureTreeSizes(ctx))
}

// measureSessions measures latency with few and with many sessions, all of which watch one znode.
func (s *scaleBenchmark) measureSessions(ctx context.Context) error {
	c := newSessionPool(s.ensemble.Servers, "/scale/watched")
	defer c.close()
	for _, part := range []int{scaleFactor, 1} {
		if err := c.grow(ctx, manySessions/part); err != nil {
			return fmt.Errorf("%d sessions: %w", manySessions/part, err)
		}
		if err := s.probe(ctx, rowSuffix("sessions", manySessions/part)); err != nil {
			return err
		}
		if err := s.measureWatchDelivery(ctx, c, manyWatches/part); err != nil {
			return fmt.Errorf("%d watches: %w", manyWatches/part, err)
		}
	}
	return nil
}

// measureWatchDelivery triggers all watches on one znode several times. It records the time from the first write to the last
// event, divided by the number of watches.
func (s *scaleBenchmark) measureWatchDelivery(ctx context.Context, c *sessionPool, watches int) error {
	at := rowSuffix("watches on one znode", watches)
	var times []float64
	for range watchTriggerCount {
		if err := c.setWatches(ctx); err != nil {
			return err
		}
		if len(times) == 0 {
			if err := s.probe(ctx, at); err != nil {
				return err
			}
		}

		events := c.expectedEvents()
		began := time.Now()
		if err := create(s.conn, s.nextChildPath("/scale/watched"), nil); err != nil {
			return err
		}
		if _, err := s.conn.Set("/scale/watched", nil, -1); err != nil {
			return err
		}
		if err := c.waitForEvents(ctx, events); err != nil {
			return err
		}
		times = append(times, time.Since(began).Seconds()/float64(watches))
	}

	s.samples.add("event, each of them"+at, seconds, median(times))
	return nil
}

// measureTreeSizes measures latency as the total number of znodes grows, and as the number of children of one
// parent grows.
func (s *scaleBenchmark) measureTreeSizes(ctx context.Context) error {
	steps := []struct {
		what, below string
		count       int
	}{
		{"znodes", "/scale/nodes", manyNodes / scaleFactor}, {"children of one parent", "/scale/children", manyChildren / scaleFactor},
		{"children of one parent", "/scale/children", manyChildren}, {"znodes", "/scale/nodes", manyNodes},
	}

	for _, st := range steps {
		width := 0 // a single parent
		if st.what == "znodes" {
			width = 1000
		}
		if err := s.loader.fill(ctx, st.below, st.count, width); err != nil {
			return fmt.Errorf("%d %s: %w", st.count, st.what, err)
		}

		// Wait for the snapshots that these writes triggered, so that they do not disturb the measurement.
		if err := pause(ctx, idleTime); err != nil {
			return err
		}

		at := rowSuffix(st.what, st.count)
		if err := s.probe(ctx, at); err != nil {
			return err
		}
		if st.what != "znodes" {
			if err := s.recordMedian(ctx, "create there"+at, func() error { return create(s.conn, s.nextChildPath(st.below), nil) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// probe records the median latency of set and of get on one znode. at is the suffix for the row names.
func (s *scaleBenchmark) probe(ctx context.Context, at string) error {
	value := make([]byte, valueSize)
	err := s.recordMedian(ctx, "set"+at, func() error {
		_, err := s.conn.Set("/scale/probe", value, -1)
		return err
	})
	if err != nil {
		return err
	}

	return s.recordMedian(ctx, "get"+at, func() error {
		_, _, err := s.conn.Get("/scale/probe")
		return err
	})
}

// recordMedian calls f repeatedly and records its median latency, excluding a warm-up period.
func (s *scaleBenchmark) recordMedian(ctx context.Context, row string, f func() error) error {
	var times []time.Duration
	began := time.Now()
	for warm := s.options.duration / 4; time.Since(began) < warm+s.options.duration/2; {
		t := time.Now()
		if err := f(); err != nil {
			return fmt.Errorf("%s: %w", row, err)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if t.Sub(began) > warm {
			times = append(times, time.Since(t))
		}
	}

	slices.Sort(times)
	s.samples.add(row, seconds, quantile(times, 0.50).Seconds())
	return nil
}

func (s *scaleBenchmark) nextChildPath(parent string) string {
	s.next++
	return fmt.Sprintf("%s/probe-%d", parent, s.next)
}

// rowSuffix returns the part of a row name that describes the size, such as " | znodes | 10000". scaleTable
// pairs rows whose names differ only in count.
func rowSuffix(what string, count int) string { return fmt.Sprintf(" | %s | %d", what, count) }

// scaleTable renders Markdown with each engine's latency at both sizes and their ratio, followed by the ratio
// between the engines at the large size.
func (r *results) scaleTable(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\n| p50, no concurrent requests | with |")
	for _, e := range engines {
		fmt.Fprintf(&b, " %s: at a hundredth | at all of it | growth |", r.titles[e])
	}
	rule := strings.Repeat("---|", 2+3*len(engines))
	if len(engines) == 2 {
		b.WriteString(" ratio at all of it |")
		rule += "---|"
	}
	b.WriteString("\n|" + rule + "\n")

	for _, row := range r.rows {
		what, size, _ := strings.Cut(row, " | ")
		kind, count, _ := strings.Cut(size, " | ")
		small := r.smallerRow(what, kind, count)
		if small == "" {
			continue
		}

		var n float64
		_, _ = fmt.Sscan(count, &n) // rowSuffix formatted it as an integer
		fmt.Fprintf(&b, "| %s | %s %s |", what, formatCount(n), kind)
		var columns [][]float64
		for _, e := range engines {
			few, many := r.values[e][small], r.values[e][row]
			columns = append(columns, valuesOf(many))
			fmt.Fprintf(&b, " %s | %s | %s |", formatCell(few), formatCell(many), formatMedianRatio(valuesOf(many), valuesOf(few)))
		}
		if len(columns) == 2 {
			fmt.Fprintf(&b, " %s |", formatMedianRatio(columns[0], columns[1]))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// smallerRow returns the name of the corresponding row for count/100, or "" if there is none.
func (r *results) smallerRow(what, kind, count string) string {
	head, ok := strings.CutSuffix(count, "00")
	if row := what + " | " + kind + " | " + head; ok && slices.Contains(r.rows, row) {
		return row
	}
	return ""
}
