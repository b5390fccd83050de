package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/tree"
)

// snapshotPattern is the name pattern for the temporary file that holds a snapshot during a download.
const snapshotPattern = "admin-snapshot-*.tmp"

// maxRestoreSize limits the size of a restored snapshot in bytes. The snapshot becomes one entry of the log.
const maxRestoreSize = 60 << 20

// restoreTimeout is how long the restore command waits for its snapshot to be applied.
const restoreTimeout = 30 * time.Second

// rateLimiter is a rate limiter that allows one request per interval, as in Apache ZooKeeper.
type rateLimiter struct {
	interval    time.Duration
	mu          sync.Mutex
	lastAllowed time.Time
}

func (l *rateLimiter) allow(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.interval > 0 && !l.lastAllowed.IsZero() && now.Sub(l.lastAllowed) <= l.interval {
		return false
	}
	l.lastAllowed = now
	return true
}

// takeSnapshot implements the AdminServer's snapshot command. It writes the tree to a temporary file and
// sends that file. The snapshot uses zooctl's own format, so only an embedded server can restore it. Session
// passwords are omitted, because they would let the recipient take over other clients' sessions.
func (a *adminHandler) takeSnapshot(r *http.Request) adminResponse {
	if a.s.cfg.NoSnapshot {
		return adminResponse{status: http.StatusServiceUnavailable}
	}
	if !a.snapshotLimiter.allow(time.Now()) {
		a.s.stats.snapshotLimited.Add(1)
		return adminResponse{status: http.StatusTooManyRequests}
	}

	write, zxid := a.s.snapshot(false)
	f, size, err := writeTempSnapshot(a.s.cfg.DataDir, write)
	if err != nil {
		a.s.stats.snapshotErrors.Add(1)
		a.s.cfg.logf("admin: snapshot: %v", err)
		return adminResponse{status: http.StatusInternalServerError}
	}

	res := adminResponse{header: map[string]string{"last_zxid": fmt.Sprintf("0x%x", uint64(zxid)), "snapshot_size": strconv.FormatInt(size, 10)}}
	if q := r.URL.Query(); r.Method == http.MethodHead || (q.Has("streaming") && !strings.EqualFold(q.Get("streaming"), "true")) {
		if err := closeAndRemove(f); err != nil {
			a.s.cfg.logf("admin: snapshot: %v", err)
		}
		return res
	}

	res.header["Content-Length"] = strconv.FormatInt(size, 10)
	res.stream = func(w io.Writer) error {
		_, err := io.CopyBuffer(w, struct{ io.Reader }{f}, make([]byte, 64<<10))
		return errors.Join(err, closeAndRemove(f))
	}
	return res
}

// writeTempSnapshot writes a snapshot to a temporary file and returns it, positioned at the start.
func writeTempSnapshot(dir string, write func(io.Writer) error) (*os.File, int64, error) {
	f, err := os.CreateTemp(dir, snapshotPattern)
	if err != nil {
		_ = write(failingWriter{err}) // write must be called even on failure, to release the in-memory snapshot
		return nil, 0, err
	}

	// Unlink the file now, so that it cannot outlive the response or a crash. This fails on Windows, where
	// closeAndRemove deletes it later.
	_ = os.Remove(f.Name())

	err = write(f)
	size := int64(0)
	if err == nil {
		size, err = f.Seek(0, io.SeekCurrent)
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, 0, errors.Join(err, closeAndRemove(f))
	}
	return f, size, nil
}

// failingWriter is a writer that always returns err.
type failingWriter struct{ err error }

func (f failingWriter) Write([]byte) (int, error) { return 0, f.err }

func closeAndRemove(f *os.File) error { return errors.Join(f.Close(), os.RemoveAll(f.Name())) }

// restore implements the AdminServer's restore command. The uploaded snapshot is replicated like a write, so
// it replaces the tree on every server. (Apache ZooKeeper changes only the server that receives the command.)
// All client connections are closed. See [tree.Tree.Succeed] for which sessions can be resumed.
func (a *adminHandler) restore(w http.ResponseWriter, r *http.Request) adminResponse {
	if a.s.cfg.NoRestore {
		return adminResponse{status: http.StatusServiceUnavailable}
	}
	if !a.restoreLimiter.allow(time.Now()) {
		a.s.stats.restoreLimited.Add(1)
		return adminResponse{status: http.StatusTooManyRequests}
	}

	began := time.Now()
	zxid, err := a.restoreFromRequest(w, r)
	if err != nil {
		a.s.stats.restoreErrors.Add(1)
		a.s.cfg.logf("admin: restore: %v", err)
		status, tooLong := http.StatusInternalServerError, (*http.MaxBytesError)(nil)
		if errors.As(err, &tooLong) || errors.Is(err, consensus.ErrTooLong) {
			status = http.StatusRequestEntityTooLarge
		}
		return adminResponse{status: status}
	}

	a.s.stats.restoreTime.Observe(time.Since(began))
	return adminResponse{fields: jsonObject{{"last_zxid", zxid}}}
}

// restoreFromRequest reads a snapshot from the request body, validates it, and restores it on all servers.
func (a *adminHandler) restoreFromRequest(w http.ResponseWriter, r *http.Request) (int64, error) {
	body, err := io.ReadAll(deadlineReader{http.MaxBytesReader(w, r.Body, maxRestoreSize), http.NewResponseController(w)})
	if err != nil {
		return 0, err
	}
	if _, err := parseSnapshot(body); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), restoreTimeout)
	defer cancel()
	return a.s.restoreOnAllServers(ctx, body)
}

// deadlineReader is a reader that extends the deadline as long as the client keeps sending.
type deadlineReader struct {
	r    io.Reader
	ctrl *http.ResponseController
}

func (r deadlineReader) Read(b []byte) (int, error) {
	if err := r.ctrl.SetReadDeadline(time.Now().Add(adminIdleTimeout)); err != nil {
		return 0, err
	}
	return r.r.Read(b)
}

// parseSnapshot loads a snapshot and fails if any bytes follow it.
func parseSnapshot(body []byte) (*tree.Tree, error) {
	in := bytes.NewReader(body)
	t, err := tree.Load(in)
	if err == nil && in.Len() > 0 {
		err = fmt.Errorf("%w: %d bytes of trailing data", tree.ErrSnapshot, in.Len())
	}
	return t, err
}
