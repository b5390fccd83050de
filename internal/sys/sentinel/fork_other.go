//go:build unix && !linux

package sentinel

const dismissSignal = 0

// startFork starts a shell instead, because only Linux supports forked sentinels.
func startFork(o Options) (*Sentinel, error) { return startShell(o) }
