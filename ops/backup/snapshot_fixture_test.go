package backup_test

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// heldRequest is a request that has not reached the server yet.
type heldRequest struct {
	op   wire.Op
	path string // a multiRead has several, separated by spaces
}

// steppedExport runs a stable export with a spool, and lets the test act before each request. A write in that gap is
// later than every reply that the export has seen, and earlier than the read. That makes its races reproducible.
type steppedExport struct {
	proxy    *wiretest.Proxy // between the export and the server
	upstream string          // where requests are sent; the proxy by default
	chroot   string
	opts     backup.ExportOptions

	requests chan heldRequest
	proceed  chan struct{}
	finished chan struct{}
}

func newSteppedExport(t *testing.T, server string) *steppedExport {
	proxy := wiretest.NewProxy(t, server)
	return &steppedExport{
		proxy:    proxy,
		upstream: proxy.Addr,
		requests: make(chan heldRequest),
		proceed:  make(chan struct{}),
		finished: make(chan struct{}),
	}
}

// run exports root from a server that has applied zxid. It calls before on the test's goroutine.
func (e *steppedExport) run(t *testing.T, root string, zxid int64, before func(heldRequest)) ([]byte, backup.Summary, error) {
	spool := must.Get(os.Create(filepath.Join(t.TempDir(), "spool")))(t)
	defer spool.Close()
	e.opts.Stable = true
	e.opts.Spool = spool

	listener := wiretest.Listen(t)
	defer listener.Close()
	go e.accept(listener)

	c, err := ops.Dial(t.Context(), ops.Config{
		Servers:        []string{listener.Addr().String()},
		Chroot:         e.chroot,
		Seen:           zxid,
		SessionTimeout: testwait.SessionTimeout,
		ConnectTimeout: testwait.Timeout,
	})
	require.NoError(t, err)
	defer c.Close()

	var file bytes.Buffer
	var summary backup.Summary
	done := make(chan error, 1)
	go func() {
		var err error
		summary, err = backup.Export(t.Context(), c, root, &file, e.opts)
		done <- err
	}()

	defer close(e.finished)
	for {
		select {
		case r := <-e.requests:
			before(r)
			e.proceed <- struct{}{}
		case err := <-done:
			return file.Bytes(), summary, err
		}
	}
}

// accept relays connections to e.upstream until the listener is closed.
func (e *steppedExport) accept(listener net.Listener) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", e.upstream)
		if err != nil {
			client.Close()
			continue
		}

		closeBoth := sync.OnceFunc(func() {
			client.Close()
			server.Close()
		})
		go func() {
			defer closeBoth()
			io.Copy(client, server)
		}()
		go func() {
			defer closeBoth()
			e.forwardRequests(server, client)
		}()
	}
}

func (e *steppedExport) forwardRequests(server io.Writer, client io.Reader) {
	for connected := false; ; connected = true {
		frame, err := wire.ReadFrame(client, wire.DefaultMaxFrame, nil)
		if err != nil {
			return
		}
		if connected {
			e.hold(frame)
		}
		if _, err := server.Write(wire.AppendBytes(nil, frame)); err != nil {
			return
		}
	}
}

// hold waits until the test has seen a read or an addWatch request.
func (e *steppedExport) hold(frame []byte) {
	d := wire.NewDecoder(frame)
	d.Int32() // the xid
	r := heldRequest{op: wire.Op(d.Int32())}
	switch r.op {
	case wire.OpExists, wire.OpGetData, wire.OpGetACL, wire.OpGetChildren2, wire.OpAddWatch:
		r.path = d.String()
	case wire.OpMultiRead:
		r.path = strings.Join(multiReadPaths(&d), " ")
	default:
		return
	}

	select {
	case e.requests <- r:
		select {
		case <-e.proceed:
		case <-e.finished:
		}
	case <-e.finished:
	}
}

// multiReadPaths decodes the body of a multiRead request.
func multiReadPaths(d *wire.Decoder) (paths []string) {
	for {
		d.Int32() // the operation
		done := d.Bool()
		d.Int32() // the error code
		if done || d.Err() != nil {
			return paths
		}

		paths = append(paths, d.String())
		d.Bool() // the watch flag
	}
}
