package ops_test

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// The positions of the SASL tokens among a client's frames, which begin with the connect request.
const firstTokenFrame, passwordFrame = 1, 2

// loginFault ends a connection at one of the client's frames.
type loginFault struct {
	frame int
	reply wire.Code // sent before the connection is closed, unless it is CodeOK
}

// forward relays the client's earlier frames to the server at addr, and then applies the fault.
func (f loginFault) forward(client net.Conn, addr string) {
	defer client.Close()
	upstream, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer upstream.Close()
	go io.Copy(client, upstream)

	for i := 0; i <= f.frame; i++ {
		frame, err := wire.ReadFrame(client, 1<<10, nil)
		if err != nil {
			return
		}
		if i < f.frame {
			upstream.Write(append(wire.AppendInt32(nil, int32(len(frame))), frame...))
		}
	}

	if f.reply != wire.CodeOK {
		client.Write(wire.Frame(&wire.ReplyHeader{Xid: 1, Err: f.reply}))
	}
}

// A busy or stopping server closes connections at any moment. But old versions of Apache ZooKeeper also close the
// connection to reject a login, so that remains the explanation for a password that has never worked.
func TestClosedConnectionIsBlamedOnlyOnAnUnprovenSASLPassword(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	addr := testzk.Embedded(t, 1, func(c *server.Config) { c.SASLUsers = map[string]string{"app": "old"} })

	const closed, refused, unsupported = "closed the connection during the SASL login", "refused the SASL user or password", "offers no SASL"

	for name, test := range map[string]struct {
		fault       loginFault
		newSession  bool
		newPassword bool
		want        string
	}{
		"closed at the first token":              {fault: loginFault{frame: firstTokenFrame}, want: closed},
		"closed at the password":                 {fault: loginFault{frame: passwordFrame}, want: closed},
		"revoked password":                       {fault: loginFault{frame: passwordFrame, reply: wire.CodeAuthFailed}, want: refused},
		"closed at a rotated password":           {fault: loginFault{frame: passwordFrame}, newPassword: true, want: refused},
		"new session, closed at the first token": {fault: loginFault{frame: firstTokenFrame}, newSession: true, want: unsupported},
		"new session, closed at the password":    {fault: loginFault{frame: passwordFrame}, newSession: true, want: refused},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			var faulty atomic.Bool
			proxy := tcptest.Serve(t, testport.Listen(t), func(client net.Conn) {
				if faulty.Load() {
					test.fault.forward(client, addr)
				} else {
					tcptest.Forward(client, addr)
				}
			})

			id := ops.Auth{Scheme: ops.SchemeSASL, Data: []byte("app:old"), File: filepath.Join(t.TempDir(), "secret")}
			require.NoError(t, os.WriteFile(id.File, id.Data, 0o600))
			var outage atomic.Value
			outage.Store("")

			config := ops.Config{
				Servers: []string{proxy}, Auth: []ops.Auth{id}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout,
				NoServer: func(err error) {
					if err != nil && strings.Contains(err.Error(), "SASL") {
						outage.Store(err.Error())
					}
				},
			}
			c := must.Get(ops.Dial(t.Context(), config))(t)
			defer c.Close()
			faulty.Store(true)

			if test.newSession {
				_, err := ops.Dial(t.Context(), config)
				assert.ErrorIs(t, err, ops.ErrNoAuth, "Dial")
				assert.ErrorContains(t, err, test.want, "Dial")
				return
			}

			if test.newPassword {
				require.NoError(t, os.WriteFile(id.File, []byte("app:new"), 0o600))
			}
			c.Cut()
			testwait.Until(t, "the failed login is reported", func() bool { return outage.Load() != "" })
			assert.Contains(t, outage.Load(), test.want, "report of the outage")

			faulty.Store(false)
			testwait.Until(t, "the session has resumed", c.Connected)
		})
	}
}
