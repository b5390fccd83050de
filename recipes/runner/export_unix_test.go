//go:build unix

package runner

// AwaitSpareGuard returns the process id of the guard that PrepareGuard has started.
func AwaitSpareGuard() (int, error) {
	g, err := unclaimedSpare.Load().startOnce()
	if err != nil {
		return 0, err
	}
	return g.pid, nil
}
