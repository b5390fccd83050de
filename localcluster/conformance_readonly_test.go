package localcluster_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// Clients use the four-letter command "isro" to find a writable server. If read-only mode is enabled, the server must
// answer "isro" even if the whitelist omits it.
func TestReadOnlyModeEnablesIsroCommand(t *testing.T) {
	for _, engine := range engines() {
		for flag, want := range map[string]string{"true": "rw", "false": "isro is not executed because it is not in the whitelist.\n"} {
			t.Run(engine+" "+flag, func(t *testing.T) {
				dir := t.TempDir()
				l := testport.Listen(t)
				addr := l.Addr().String()
				_, port, _ := net.SplitHostPort(addr)
				_ = l.Close() // free the port for the server

				cfg := filepath.Join(dir, "test.cfg")
				text := fmt.Sprintf("dataDir=%s\nclientPort=%s\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n4lw.commands.whitelist=srvr\n", filepath.ToSlash(dir), port)
				require.NoError(t, os.WriteFile(cfg, []byte(text), 0o600))

				flags := []string{"-Dreadonlymode.enabled=" + flag}
				if engine == "apache" {
					startApache(t, cfg, flags)
				} else {
					startServe(t, cfg, flags)
				}
				waitUntilServing(t, []string{addr})

				got, err := wiretest.Word(addr, "isro")
				assert.Equal(t, want, got, "response to isro (error: %v)", err)
			})
		}
	}
}
