package server_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// BenchmarkReads pipelines 200 reads on one connection, to expose per-request overhead such as statistics.
func BenchmarkReads(b *testing.B) {
	e := startEnsemble(b, 1, tick)
	c := wiretest.Connect(b, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "0123456789", 0))

	const many = 200
	var frames []byte
	for i := range many {
		frames = append(frames, wire.Frame(&wire.RequestHeader{Xid: int32(i), Op: wire.OpGetData}, wiretest.Read("/a"))...)
	}

	for b.Loop() {
		go func() { _, _ = c.Conn.Write(frames) }() // this goroutine's write finishes before the last reply arrives
		for range many {
			if _, err := c.Frame(); err != nil {
				b.Fatal(err)
			}
		}
	}

	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*many), "ns/read")
}
