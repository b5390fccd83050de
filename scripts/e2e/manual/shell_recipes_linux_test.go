package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Each scenario in testdata/recipes.bash runs twice. In one run, a client process is killed and restarted. In the other
// run, the client's session expires.
func TestShellRecipeExamplesRecoverFromKillAndSessionExpiry(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "it expires sessions")
	testkind.Program(t, "bash")
	t.Parallel()

	script, err := filepath.Abs("testdata/recipes.bash")
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)

	for _, check := range regexp.MustCompile(`(?m)^check_(\w+)\(\)`).FindAllStringSubmatch(readFile(t, script), -1) {
		for _, fault := range []string{"kill", "expire"} {
			t.Run(check[1]+"/"+fault, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				require.NoError(t, os.Symlink(self, dir+"/zooctl"))
				env := []string{"TRANSCRIPT_IS_ZOOCTL=1", "PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME="}

				p := startParticipant(t, dir, env, "zooctl", "cluster", "run", "-n", "1", "--", "bash", script, check[1], fault)
				if code := p.wait(); code != 0 {
					t.Errorf("exit code %d, want 0:\n%s%s", code, p.output("stdout"), p.output("stderr"))
				}
			})
		}
	}
}
