// Command hostsim runs a command under the conditions of another Linux host.
//
// Usage:
//
//	hostsim linux-3.10 COMMAND…     imitate the kernel of RHEL 7
//	hostsim no-subreapers COMMAND…  imitate an emulator or sandbox that has no child subreapers
//	hostsim user ID COMMAND…        run as a user and group that need not have a name
//	hostsim terminal COMMAND…       run on a new terminal, which is connected to stdin and stdout
//
// The conditions also apply to the command's descendants. All but the last need root.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("hostsim: ")
	if len(os.Args) < 3 {
		log.Fatal("usage: hostsim CONDITION COMMAND…")
	}

	// A seccomp filter applies to one thread, so that thread must also call exec.
	runtime.LockOSThread()

	var err error
	condition, argv := os.Args[1], os.Args[2:]
	switch condition {
	case "linux-3.10":
		err = installFilter(linux310)
	case "no-subreapers":
		err = installFilter(noSubreapers)
	case "user":
		err = becomeUser(argv[0])
		argv = argv[1:]
	case "terminal":
		os.Exit(runOnTerminal(argv))
	default:
		err = errors.New("unknown condition")
	}
	if err != nil {
		log.Fatalf("%s: %v", condition, err)
	}

	log.Fatal(execute(argv))
}

// execute replaces this process with a command. It returns only if that fails.
func execute(argv []string) error {
	if len(argv) == 0 {
		return errors.New("specify a command")
	}

	path, err := exec.LookPath(argv[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("run %s: %w", path, syscall.Exec(path, argv, os.Environ()))
}

// becomeUser sets the user and group IDs. It leaves group 0, which is exempt from the hidepid option of /proc.
func becomeUser(number string) error {
	id, err := strconv.Atoi(number)
	if err != nil {
		return err
	}

	if err := syscall.Setgroups(nil); err != nil {
		return err
	}
	if err := syscall.Setgid(id); err != nil {
		return err
	}
	return syscall.Setuid(id)
}

// runOnTerminal runs a command on a new terminal, and returns its exit code.
func runOnTerminal(argv []string) int {
	cmd := exec.Command(argv[0], argv[1:]...)
	master, err := ptyproc.Start(cmd, 24, 100)
	if err != nil {
		log.Fatal(err)
	}

	go func() { _, _ = io.Copy(master, os.Stdin) }() // runs until this process exits

	// Reading fails once every process has closed the terminal.
	_, _ = io.Copy(os.Stdout, master)

	_ = cmd.Wait() // the exit code describes the failure
	return cmd.ProcessState.ExitCode()
}
