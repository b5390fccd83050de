//go:build unix

package runner

// AwaitSpareGuard returns the PID of the spare watchdog process that PrepareGuard started.
func AwaitSpareGuard() (int, error) {
	g, err := unclaimedSpare.Load().startOnce()
	if err != nil {
		return 0, err
	}
	return g.pid, nil
}
