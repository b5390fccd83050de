//go:build unix

package runner

// AwaitSpareGuard waits for the process that PrepareGuard starts, and returns its PID. A later call to Run uses that
// process to supervise its command.
func AwaitSpareGuard() (int, error) {
	g, err := unclaimedSpare.Load().startOnce()
	if err != nil {
		return 0, err
	}
	return g.pid, nil
}
