package target

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

const (
	startServers hints.Hint = "`zooctl cluster status {name}` shows its servers, and `zooctl cluster up {name}` starts those that are down"
	createChroot hints.Hint = "the chroot {chroot} is missing: `zooctl create -p PATH` creates it with its first znode"
)

// Ensemble names an ensemble in one of three ways.
type Ensemble struct{ Servers, Cluster, Context string }

// Count returns in how many ways c names an ensemble.
func (c Ensemble) Count() int {
	n := 0
	for _, s := range []string{c.Servers, c.Cluster, c.Context} {
		if s != "" {
			n++
		}
	}
	return n
}

// Target is the ensemble of a command line, with its connection settings.
type Target struct {
	Servers             []string
	Chroot              string
	Cluster, Context    string // the name of one of them, if the ensemble was named so
	ReadOnly, Protected bool
	ConnectTimeout      time.Duration
	SessionTimeout      time.Duration // 0 is the default
	WaitsForStart       bool          // the user set the connect timeout, so it also covers refused connections

	typed  string // the servers as they were given
	access Settings
	pinned *ops.Config // see Credentials.Pin
}

// Label is the target in a message: "cluster dev", "context prod", or else the servers.
func (t *Target) Label() string {
	switch {
	case t.Cluster != "":
		return "cluster " + t.Cluster
	case t.Context != "":
		return "context " + t.Context
	}
	return t.typed
}

// Name is the target in a question: "the protected context prod".
func (t *Target) Name() string {
	if t.Protected {
		return "the protected " + t.Label()
	}
	return t.Label()
}

// MaxBuffer returns the servers' jute.maxbuffer, or 0 for the default.
func (t *Target) MaxBuffer() int { return int(t.access.MaxBuffer) }

// String is the target as --servers takes it.
func (t *Target) String() string { return strings.Join(t.Servers, ",") + t.Chroot }

// Hint says what to do about a failure, if that depends on the ensemble.
func (t *Target) Hint(err error, path string) string {
	switch {
	case t.Cluster != "" && errors.Is(err, ops.ErrNoServer) && !errors.Is(err, session.ErrCutAtWrite):
		return startServers.With(t.Cluster)
	case t.Chroot != "" && path == "/" && errors.Is(err, ops.ErrNoNode):
		return createChroot.With(t.Chroot)
	case errors.Is(err, ops.ErrInvalidACL) && strings.Contains(t.access.DefaultACL, "auth:") && len(t.access.Auth) == 0:
		return "the default ACL " + t.access.DefaultACL + " needs an identity: give one with --auth"
	}
	return ""
}

// Key is the same for targets that can share a session.
func (t *Target) Key() string {
	return fmt.Sprint(t.String(), "\n", t.SessionTimeout, t.ReadOnly, t.access.layer())
}

// IsKeyOf reports whether a key is that of a target with the servers and the chroot of t.
func IsKeyOf(t *Target, key string) bool { return strings.HasPrefix(key, t.String()+"\n") }
