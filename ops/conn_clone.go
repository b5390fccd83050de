package ops

import (
	"context"
	"io"
	"slices"
	"sync"
)

// Clone opens another session with the same settings. The new session sees everything that c has seen so far, even if
// it connects to another server. Use it for a [Tail], whose watches last as long as their connection. The caller must
// close the new session.
func (c *Conn) Clone(ctx context.Context) (*Conn, error) {
	if err := c.Err(); err != nil {
		return nil, wrapError("connect", "", err)
	}

	c.mu.Lock() // AddAuth changes the settings
	cfg := c.cfg
	cfg.Auth = slices.Clone(cfg.Auth)
	c.mu.Unlock()

	cfg.Seen = c.Seen()
	if cfg.Trace != nil {
		cfg.Trace = lockedWriter{&c.traceMu, cfg.Trace}
	}

	// The servers have started, and c already reports their outages and warnings.
	cfg.StartTimeout = 0
	cfg.Starting = nil
	cfg.NoServer = nil
	cfg.OnMessage = nil

	clone, err := Dial(ctx, cfg)
	if err != nil {
		return nil, err
	}
	clone.features.copyFrom(c.features)
	return clone, nil
}

// copyFrom adopts what another session has found out about the same servers, which saves a round trip.
func (f *serverFeatures) copyFrom(other *serverFeatures) {
	other.mu.Lock()
	defer other.mu.Unlock()
	if other.kind == kindUnknown {
		return
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.kind = other.kind
	for op, known := range other.ops {
		*f.ops[op] = *known
	}
}

// lockedWriter lets several sessions share a writer.
type lockedWriter struct {
	mu *sync.Mutex
	w  io.Writer
}

func (l lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}
