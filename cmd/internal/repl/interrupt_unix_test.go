//go:build linux || darwin

package repl_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestCtrlCInterruptsForegroundCommandButNotBackgroundJobs interrupts commands that read stdin, prompt or wait.
// Background jobs must keep running, and the interrupted command must not consume any of the next line.
func TestCtrlCInterruptsForegroundCommandButNotBackgroundJobs(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const reads = "(reads stdin without a prompt)"

	for _, term := range []string{"xterm", "dumb"} {
		t.Run(term, func(t *testing.T) {
			t.Parallel()
			servers := clustertest.Start(t, 1)
			conn := testzk.Dial(t, servers)
			cmdtest.Create(t, conn, "/app/config")
			cmd := shellCommand(t, servers)
			cmd.Env = append(cmd.Env, "TERM="+term)
			w := ptytest.Start(t, cmd)
			w.Expect("/> ")

			w.Send("pool init /pool; barrier set /barrier; lock run /lock -- sleep 600 & elect run /elect -- sleep 600 & queue work /work -- true &\r")
			cmdtest.AwaitContenders(t, conn, "/lock", 1)
			w.Expect("[3] queue work")

			for i, c := range []struct{ line, shows string }{
				{"rm -r /app", "[y/N]"},
				{"ls / --auth digest", "secret (USER:PASSWORD): "},
				{"set /app/config -", reads}, {"create /new -", reads}, {"txn", reads},
				{"import -", reads}, {"apply -", reads}, {"plan -", reads}, {"zkcli -server " + servers, "(CONNECTED) 0] "},
				{"queue push /queue -", reads}, {"queue push /queue --lines", reads},
				{"pool submit /pool -", reads}, {"pool submit /pool --lines", reads}, {"pool submit /pool --json", reads},
				{"watch /app --initial", "created"}, {"wait /never", ""}, {"barrier wait /barrier", ""}, {"queue pop /queue -w 1h", ""},
				{"lock run /lock -- true", "in line behind"},
				{"lock run /other -- sh -c 'echo $ZOOCTL_LOCK_PATH runs; exec sleep 600'", "/other runs"},
			} {
				w.Expect("/> ")
				w.Send(fmt.Sprintf("create /before%d; %s\r", i, c.line))
				w.Expect(fmt.Sprintf("/before%d\r\n", i))
				if c.shows == reads {
					w.Send(" \r")
					w.Expect(" \r\n")
					w.Until("a read of the terminal", func() bool { return w.Unread() == 0 })
				} else {
					w.Expect(c.shows)
				}

				w.Send("\x03")
				w.Expect("/> ")
				w.Send(fmt.Sprintf("create -p /after%d/x && pwd\r", i))
				w.Expect(fmt.Sprintf("/after%d/x\r\n/\r\n", i))
			}

			w.Expect("/> ")
			w.Send("jobs -o json\r")
			for _, job := range []string{"lock run", "elect run", "queue work"} {
				w.Expect(`"` + job)
			}
			cmdtest.AwaitContenders(t, conn, "/lock", 1)

			w.Expect("/> ")
			w.Send("exit\r")
			w.Ends()
		})
	}
}

// The prompt must return before the shell's session expires, or its ephemeral znodes would be lost.
func TestCtrlCEndsWaitingPopDuringOutage(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	proxy := wiretest.NewProxy(t, testzk.First(servers))

	w := plainShell(t, proxy.Addr)
	w.Send("create -e /mine; queue push /q x; queue pop /q --all; queue pop /q -w 1h\r")
	testwait.Until(t, "the consumer waits", func() bool {
		stat, _, _ := conn.Exists(t.Context(), "/q/idle")
		return stat.NumChildren == 1
	})
	w.Expect("x\r\n")

	proxy.Close()
	proxy.Sever()
	w.Send("\x03")
	w.Expect("/> ")

	_, err := conn.Stat(t.Context(), "/mine")
	assert.NoError(t, err, "Stat of the shell's ephemeral znode when the prompt has returned")
}
