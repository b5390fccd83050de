package fleet

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// A process is a command that runs on a simulated host. The test has its own PID namespace, so the kernel kills every
// such command when the test exits.
type process struct {
	host, name string
	cmd        *exec.Cmd
	exited     chan struct{}
}

func (p *process) String() string { return p.host + "." + p.name }

// The start method runs a script on a simulated host. The script's stdout goes to the file HOST.NAME.out, and its
// stderr goes to logs/HOST.NAME with timestamps.
func (f *fleet) start(host, name, script string) *process {
	p := &process{host: host, name: name, exited: make(chan struct{})}
	p.cmd = exec.Command("ip", "netns", "exec", host, "bash", "-ec", fmt.Sprintf("export HOST=%s; exec >>%s.out; %s", host, p, script))
	// Start each process with setsid. Linux can divide CPU time equally among Unix sessions, so processes that shared
	// one session could be starved on a busy machine.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

	log, err := os.OpenFile("logs/"+p.String(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		f.t.Fatalf("open the log of %s: %v", p, err)
	}

	stderr, err := p.cmd.StderrPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		f.t.Fatalf("start %s: %v", p, err)
	}

	go func() {
		defer close(p.exited)
		defer log.Close()
		for lines := bufio.NewScanner(stderr); lines.Scan(); {
			fmt.Fprintln(log, time.Now().Format("15:04:05.000"), p, lines.Text())
		}
		_ = p.cmd.Wait() // the callers check ProcessState
	}()
	return p
}

func (p *process) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

func (f *fleet) checkServicesRun() {
	f.t.Helper()
	for _, p := range f.services {
		if p.hasExited() {
			f.t.Fatalf("%s: %v, want it to keep running", p, p.cmd.ProcessState)
		}
	}
}
