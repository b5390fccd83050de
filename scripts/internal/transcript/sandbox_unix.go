//go:build unix

package transcript

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
)

// Main is the TestMain of a package that uses a Sandbox. The test program is the sandbox's zooctl.
func Main(m *testing.M) int {
	if code, ok := localcluster.Child(); ok {
		return code
	}
	if os.Getenv(asZooctl) != "" {
		return cmd.Main(os.Args[1:])
	}
	return m.Run()
}

const asZooctl = "TRANSCRIPT_IS_ZOOCTL"

// shownHome is what pages show in the place of the sandbox's folder.
const shownHome = "/home/ann"

// Sandbox is a home folder with the local cluster dev of one server, which zooctl uses by default. Its
// processes and files end with the test.
type Sandbox struct {
	Home     string        // also the working directory; programs in its bin are first on the PATH
	Patience time.Duration // the longest wait for a command

	t         *testing.T
	bash      string
	env       []string
	terminals map[string]*terminal
}

// NewSandbox starts a sandbox.
func NewSandbox(t *testing.T) *Sandbox {
	t.Helper()
	s := &Sandbox{t: t, bash: testkind.Program(t, "bash"), Patience: time.Minute, terminals: map[string]*terminal{}}
	home, err := os.MkdirTemp("", "ann") // t.TempDir is too long for the supervisor's socket
	if err == nil {
		home, err = filepath.EvalSymlinks(home) // as programs print it
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Home = home
	t.Cleanup(s.remove)
	self, errSelf := os.Executable()
	repository, errTop := topFolder()
	bin := filepath.Join(home, "bin")
	if err := errors.Join(errSelf, errTop, os.Mkdir(bin, 0o700), os.Symlink(self, filepath.Join(bin, "zooctl"))); err != nil {
		t.Fatal(err)
	}
	s.env = []string{
		asZooctl + "=yes", "HOME=" + home, "TMPDIR=" + home, "PATH=" + bin + ":" + os.Getenv("PATH"), "REPOSITORY=" + repository,
		"TERM=dumb", "TZ=UTC", "LC_ALL=C.UTF-8", "GORACE=atexit_sleep_ms=0",
	}
	testport.HoldUsual(t) // or the clusters that a page starts would take it
	port, err := testport.Reserve()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Run(fmt.Sprintf("zooctl cluster up dev -n 1 --ports %d", port)); err != nil {
		t.Fatal(err)
	}
	return s
}

func topFolder() (string, error) {
	dir, err := os.Getwd()
	for ; err == nil && dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.Join(err, errors.New("no folder above the test has a go.mod"))
}

// Command returns bash with these arguments, in the sandbox.
func (s *Sandbox) Command(args ...string) *exec.Cmd {
	c := exec.Command(s.bash, args...)
	c.Dir, c.Env = s.Home, append([]string(nil), s.env...)
	return c
}

// Run runs a script without a terminal, and stops at the first command that fails. The error has the
// output. What the script starts in the background lives as long as the sandbox.
func (s *Sandbox) Run(script string) error {
	log, err := os.CreateTemp(s.Home, ".output") // a pipe would wait for background processes
	if err != nil {
		return err
	}
	defer log.Close()
	c := s.Command("-e", "-c", script)
	c.Stdout, c.Stderr = log, log
	if err := c.Start(); err != nil {
		return err
	}
	limit := time.AfterFunc(s.Patience, func() { _ = c.Process.Kill() }) // Wait reports it
	defer limit.Stop()
	if err := c.Wait(); err != nil {
		output, errRead := os.ReadFile(log.Name())
		return errors.Join(fmt.Errorf("%s: %w\n%s", strings.TrimSpace(script), err, output), errRead)
	}
	return nil
}

// killProcesses ends the commands that were started in the sandbox.
func (s *Sandbox) killProcesses() {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		left := testproc.WithEnvironment("HOME=" + s.Home + "\x00")
		if len(left) == 0 {
			return
		}
		for _, p := range left {
			_ = syscall.Kill(p.PID, syscall.SIGKILL) // it may have ended since
		}
	}
	s.t.Error("processes of the sandbox survive SIGKILL")
}

func (s *Sandbox) remove() {
	s.killProcesses()
	if err := s.Run("zooctl cluster down --all"); err != nil { // supervisors have an environment of their own
		s.t.Error(err)
	}
	if err := os.RemoveAll(s.Home); err != nil {
		s.t.Error(err)
	}
}
