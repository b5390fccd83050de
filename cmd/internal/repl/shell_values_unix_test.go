//go:build linux || darwin

package repl_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// On a terminal, the shell must colour JSON, show binary data as a hex dump, and send long values to the pager. Output
// that is redirected to a file must keep the exact bytes.
func TestShellFormatsValuesForTheTerminal(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)

	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	must.Get(z.Write(bytes.Repeat([]byte("text "), 100)))(t)
	require.NoError(t, z.Close())
	for path, value := range map[string]string{
		"/json": `{"port":8080}`, "/long": strings.Repeat("a line\n", 100), "/packed": packed.String(), "/evil": "\x00\x1b[2J", "/text": "plain\ttext",
	} {
		must.Get(conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{}))(t)
	}

	home := t.TempDir()
	t.Setenv("PAGER", "tail -n 1 | sed 's/^/paged: /'")
	w := shellIn(t, home, "-z", servers, "shell")

	w.Send("get /json\r")
	w.Shows("\n  \"port\": 8080\n}\n")
	w.Until("a coloured number", func() bool { return strings.Contains(w.Seen(), "\x1b[35m8080\x1b[0m") })

	w.Send("get /packed\r")
	w.Shows("\n(500 B, stored compressed in ")
	w.Shows(" B)\ntext text ")

	w.Send("get /evil\r")
	w.Shows("\n(5 B of binary data)\n00000000  00 1b 5b 32 4a  ")

	w.Send("get /text\r")
	w.Shows("\nplain   text\n")

	w.Send("get /long\r")
	w.Shows("\npaged: a line\n")
	w.Send("help commands\r")
	w.Shows("\npaged:   version")

	file := filepath.Join(home, "exact")
	w.Send("get /json > " + file + "\r")
	w.Until("the file", func() bool { b, err := os.ReadFile(file); return err == nil && string(b) == `{"port":8080}` })

	w.Send("exit\r")
	w.Ends()
}
