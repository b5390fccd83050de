//go:build unix

package runner

import (
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
)

// stopSignals are the signals that the kernel sends to a background process group that accesses the terminal.
var stopSignals = []syscall.Signal{syscall.SIGTTIN, syscall.SIGTTOU}

// stopSignalState tracks the handling of stopSignals. They are caught while a job runs, so they do not suspend this
// program. Catching them also gives the command their default action, even if this program inherited them as
// ignored, as under tmux.
var stopSignalState struct {
	mu        sync.Mutex // also held while this program starts a command, which would inherit an ignored signal
	listeners []chan os.Signal
	ignored   []syscall.Signal // signals that were ignored before the first listener
}

// listenForStops relays SIGTTIN and SIGTTOU to c until stop is called.
func listenForStops(c chan os.Signal) (stop func()) {
	stopSignalState.mu.Lock()
	defer stopSignalState.mu.Unlock()

	if len(stopSignalState.listeners) == 0 {
		stopSignalState.ignored = slices.DeleteFunc(slices.Clone(stopSignals), func(s syscall.Signal) bool { return !isIgnored(s) })
	}
	stopSignalState.listeners = append(stopSignalState.listeners, c)
	signal.Notify(c, syscall.SIGTTIN, syscall.SIGTTOU)

	return func() {
		stopSignalState.mu.Lock()
		defer stopSignalState.mu.Unlock()
		signal.Stop(c)
		stopSignalState.listeners = slices.DeleteFunc(stopSignalState.listeners, func(other chan os.Signal) bool { return other == c })
		if len(stopSignalState.listeners) > 0 {
			return
		}

		for _, s := range stopSignals {
			if signal.Ignore(s); !slices.Contains(stopSignalState.ignored, s) {
				restoreDefault(s)
			}
		}
	}
}

// withSIGTTOUIgnored calls f, which can then change the terminal from the background.
func withSIGTTOUIgnored(f func()) {
	stopSignalState.mu.Lock()
	defer stopSignalState.mu.Unlock()
	signal.Ignore(syscall.SIGTTOU)
	f()
	for _, c := range stopSignalState.listeners {
		signal.Notify(c, syscall.SIGTTOU)
	}
}
