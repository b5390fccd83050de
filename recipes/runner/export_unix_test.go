//go:build unix

package runner

// AwaitSpareGuard returns the PID of the supervisor process that PrepareGuard started in advance for a later Run call.
func AwaitSpareGuard() (int, error) {
	g, err := unclaimedSpare.Load().startOnce()
	if err != nil {
		return 0, err
	}
	return g.pid, nil
}
