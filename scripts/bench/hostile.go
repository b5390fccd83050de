package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// attack describes a misbehaving client. Its run function is called again with a new connection whenever it
// returns.
type attack struct {
	description string
	connections int // number of concurrent connections
	run         func(context.Context, *rawSession) error
}

// largeValueBytes is the size in bytes of the large value that one attack reads repeatedly.
const largeValueBytes = 500 << 10

// floodRequests is the number of requests that a flooding client sends without reading any reply.
const floodRequests = 1_000_000

// attacks returns the attacks to benchmark. The first does nothing and serves as the baseline.
func attacks(seed uint64) []attack {
	return []attack{
		{"nothing", 0, nil},
		{"random bytes", 20, func(_ context.Context, r *rawSession) error { return sendGarbage(r, seed) }},
		{"half of a frame, and no more", 500, sendHalfFrame},
		{"a frame of 2 GiB announced", 20, sendOversizedFrame},
		{"a million reads, answers not read", 4, func(ctx context.Context, r *rawSession) error {
			return flood(ctx, r, wire.OpGetData, &wire.PathWatchRequest{Path: "/hostile"}, floodRequests)
		}},
		{"a million writes, answers not read", 4, func(ctx context.Context, r *rawSession) error {
			return flood(ctx, r, wire.OpSetData, &wire.SetDataRequest{Path: "/hostile", Version: -1}, floodRequests)
		}},
		{"a value of 500 KiB asked for 10,000 times, answers not read", 20, func(ctx context.Context, r *rawSession) error {
			return flood(ctx, r, wire.OpGetData, &wire.PathWatchRequest{Path: "/hostile/big"}, 10_000)
		}},
	}
}

// sendGarbage connects and sends random bytes instead of a handshake.
func sendGarbage(r *rawSession, seed uint64) error {
	if err := r.dial(context.Background()); err != nil {
		return err
	}

	rnd := rand.New(rand.NewPCG(seed, uint64(time.Now().UnixNano()))) //nolint:gosec // the bytes need not be secret
	b := make([]byte, 64<<10)
	for i := range b {
		b[i] = byte(rnd.Uint32())
	}
	if rnd.IntN(2) == 0 { // use a valid length prefix, so that the server reads the whole frame
		b[0], b[1], b[2], b[3] = 0, 0, 0xff, 0xfc
	}

	_, err := r.conn.Write(b)
	return err
}

// sendHalfFrame opens a session, sends half of a request and then stalls.
func sendHalfFrame(ctx context.Context, r *rawSession) error {
	if err := r.connect(ctx); err != nil {
		return err
	}
	frame := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpSetData}, &wire.SetDataRequest{Path: "/hostile", Data: make([]byte, 64<<10)})
	if _, err := r.conn.Write(frame[:len(frame)/2]); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// sendOversizedFrame opens a session and sends a length prefix larger than any server accepts.
func sendOversizedFrame(ctx context.Context, r *rawSession) error {
	if err := r.connect(ctx); err != nil {
		return err
	}
	if _, err := r.conn.Write([]byte{0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 1}); err != nil {
		return err
	}
	_, err := wire.ReadFrame(r.conn, wire.DefaultMaxFrame, nil) // blocks until the server closes the connection
	return err
}

// flood sends the same request over and over and reads nothing.
func flood(ctx context.Context, r *rawSession, op wire.Op, body wire.Record, times int) error {
	if err := r.connect(ctx); err != nil {
		return err
	}
	if err := r.conn.SetDeadline(time.Time{}); err != nil {
		return err
	}

	nc := r.conn
	stop := context.AfterFunc(ctx, func() { _ = nc.Close() }) // the server may stop reading
	defer stop()

	one := wire.Frame(&wire.RequestHeader{Xid: 1, Op: op}, body)
	const batch = 1000
	many := slices.Repeat(one, batch)
	for range times / batch {
		if _, err := r.conn.Write(many); err != nil {
			return err
		}
	}

	<-ctx.Done()
	return nil
}

// measureHostile measures the latency of other clients and the memory of servers under attack.
func measureHostile(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	c, err := connect(ctx, e.Servers[0])
	if err != nil {
		return err
	}
	defer c.Close()

	for path, size := range map[string]int{"/hostile": valueSize, "/calm": valueSize} {
		if err := create(c, path, make([]byte, size)); err != nil {
			return err
		}
	}
	if err := create(c, "/hostile/big", make([]byte, largeValueBytes)); err != nil {
		return err
	}

	for _, a := range attacks(o.seed) {
		if err := e.latencyUnderAttack(ctx, o, f, a); err != nil {
			return fmt.Errorf("%s: %w", a.description, err)
		}
	}
	return nil
}

// latencyUnderAttack attacks all servers, and measures the latency of a normal client.
func (e *ensemble) latencyUnderAttack(ctx context.Context, o *options, f *sampleSet, a attack) error {
	normalClient, err := connect(ctx, e.Servers[0])
	if err != nil {
		return err
	}
	defer normalClient.Close()

	bad, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	for i := range a.connections {
		wg.Go(func() { // exits when the attack is stopped
			for bad.Err() == nil {
				r := &rawSession{addr: e.Servers[i%len(e.Servers)]}
				_ = a.run(bad, r) // failure is expected
				r.disconnect()
				_ = pause(bad, reconnectDelay)
			}
		})
	}

	var times []time.Duration
	peak, value := int64(0), make([]byte, valueSize)
	for began, sampled := time.Now(), time.Now(); time.Since(began) < o.duration; {
		t := time.Now()
		if _, err := normalClient.Set("/calm", value, -1); err != nil {
			return fmt.Errorf("the well-behaved client's set: %w", err)
		}
		if _, _, err := normalClient.Get("/calm"); err != nil {
			return fmt.Errorf("the well-behaved client's get: %w", err)
		}
		times = append(times, time.Since(t))

		if ctx.Err() != nil {
			return context.Cause(ctx)
		}

		if peak == 0 || time.Since(sampled) > o.duration/10 {
			now, err := e.totalPSS()
			if err != nil {
				return err
			}
			peak, sampled = max(peak, now), time.Now()
		}
	}

	slices.Sort(times)
	f.add("wait | "+a.description, seconds, quantile(times, 0.5).Seconds(), quantile(times, 0.99), times[len(times)-1])
	f.add("memory | "+a.description, memoryUse, float64(peak))
	return nil
}

// hostileTable renders the latency and memory use under each attack as Markdown.
func (r *results) hostileTable(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\n| bad clients send |")
	for _, e := range engines {
		fmt.Fprintf(&b, " %s: another client's set and get (p50, p99, worst) | memory (PSS), at most |", r.titles[e])
	}
	b.WriteString("\n|---|" + strings.Repeat("---|---|", len(engines)) + "\n")

	for _, a := range attacks(0) {
		fmt.Fprintf(&b, "| %s |", a.description)
		for _, e := range engines {
			waits := r.values[e]["wait | "+a.description]
			if len(waits) == 0 {
				b.WriteString(" – | – |")
				continue
			}
			fmt.Fprintf(&b, " %s |", strings.Join(latencyCells(waits), ", "))
			fmt.Fprintf(&b, " %s |", formatCell(r.values[e]["memory | "+a.description]))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// latencyCells formats the p50, p99 and maximum latency. Each is the median over all rounds.
func latencyCells(fs []sample) []string {
	text := []string{seconds.format(median(valuesOf(fs)))}
	for i := range fs[0].details {
		var all []float64
		for _, f := range fs {
			all = append(all, f.details[i].Seconds())
		}
		text = append(text, seconds.format(median(all)))
	}
	return text
}
