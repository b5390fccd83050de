//go:build linux || darwin

package e2e_test

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestCtrlCAtPasswordPromptRestoresTerminal checks that Ctrl-C at the password prompt exits zooctl and turns terminal
// echo back on.
func TestCtrlCAtPasswordPromptRestoresTerminal(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "--servers", fmt.Sprint("127.0.0.1:", cmdtest.FreePorts(t, 1)[0]), "--auth", "digest", "exists", "/")
	w.Expect("digest secret (USER:PASSWORD): ")
	w.Send("\x03")
	w.ExpectCleanExit(130)
}

func TestLoginPromptNamesTheFormOfTheSecret(t *testing.T) {
	t.Parallel()
	for scheme, prompt := range map[string]string{"sasl": "sasl secret (USER:PASSWORD): ", "token": "token secret: "} {
		w := cmdtest.StartOnTerminal(t, "--servers", clustertest.Start(t, 1), "--auth", scheme, "exists", "/")
		w.Expect(prompt)
		w.Send("\x03")
		w.ExpectCleanExit(130)
	}
}

// The background process of "lock hold" and the watchdog of "lock run" both need the password.
func TestTypedPasswordIsInNoCommandLineOrEnvironment(t *testing.T) {
	t.Parallel()

	home, password := t.TempDir(), rand.Text()
	t.Cleanup(func() { cmdtest.StopOrphans(t, home) })
	cmd := cmdtest.Command(home, "-z", clustertest.Start(t, 1), "--auth", "digest", "lock")
	const script = `"$@" hold /a --pid $$ && "$@" run /b -- sh -c 'echo running; read -r line'`
	cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", script, "sh"}, cmd.Args...)

	w := ptytest.Start(t, cmd)
	for range 2 {
		w.Expect("digest secret (USER:PASSWORD): ")
		w.Send("me:" + password + "\r")
	}
	w.Expect("running\r\n")

	commandLines := fmt.Sprint(testproc.WithEnvironment(home))
	assert.Contains(t, commandLines, "lock hold", "command lines of the processes")
	for _, secret := range []string{password, base64.StdEncoding.EncodeToString([]byte("me:" + password))} { // JSON uses base64
		assert.NotContains(t, commandLines, secret, "command lines of the processes")
		assert.Empty(t, testproc.WithEnvironment(secret), "processes with the password in their environment")
	}

	w.Send("\r")
	assert.Zero(t, w.Ends(), "exit code of the script")
}

func TestYesFlagIsRequiredToConfirmWriteWithoutTerminal(t *testing.T) {
	t.Parallel()
	cmd := cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 3)+"], protected: true}", `"$0" create /x; test $? = 77 && "$0" create /x --yes`)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "create should fail without --yes and succeed with it: %s", out)
	assert.Regexp(t, "\n/x\n$", string(out), "output of create --yes")
}

// Each command must ask for confirmation once. The prompt of "zooctl set" shows the old and new values, and the prompt
// of "zooctl rm -r" shows the number of znodes.
func TestConfirmationPromptDescribesTheChange(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 3)+"], protected: true}",
		`"$0" create -p /p/x --yes; "$0" set /p old --yes; "$0" set /p new && "$0" rm -r /p; "$0" exists /p || echo "it is gone"`))
	w.Expect(`set replaces "old" by "new" at /p in the protected context prod. Go on? [y/N] `)
	w.Send("y\r")
	w.Expect("rm deletes /p (2 znodes) from the protected context prod. Go on? [y/N] ")
	w.Send("y\r")
	w.Expect("it is gone\r\n")
}

func TestSetCommandOverwritesUnreadableValueAfterConfirmation(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"], protected: true}",
		`"$0" create /w old --acl world:anyone:wa --yes; "$0" set /w new; "$0" acl set /w world:anyone --yes; echo "value: $("$0" get /w)"`))
	w.Expect(`set replaces an unreadable value by "new" at /w in the protected context prod. Go on? [y/N] `)
	w.Send("y\r")
	w.Expect("value: new\r\n")
}
