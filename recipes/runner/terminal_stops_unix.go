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

// stops tracks the handling of stopSignals. They are caught while a job runs, so they do not suspend this
// program. Catching them also gives the command their default action, even if this program inherited them as
// ignored, as under tmux.
var stops struct {
	mu        sync.Mutex // also held while this program starts a command, which would inherit an ignored signal
	listeners []chan os.Signal
	ignored   []syscall.Signal // signals that were ignored before the first listener
}

// listenForStops relays SIGTTIN and SIGTTOU to c until stop is called.
func listenForStops(c chan os.Signal) (stop func()) {
	stops.mu.Lock()
	defer stops.mu.Unlock()
	if len(stops.listeners) == 0 {
		stops.ignored = slices.DeleteFunc(slices.Clone(stopSignals), func(s syscall.Signal) bool { return !isIgnored(s) })
	}
	stops.listeners = append(stops.listeners, c)
	signal.Notify(c, syscall.SIGTTIN, syscall.SIGTTOU)
	return func() {
		stops.mu.Lock()
		defer stops.mu.Unlock()
		signal.Stop(c)
		if stops.listeners = slices.DeleteFunc(stops.listeners, func(other chan os.Signal) bool { return other == c }); len(stops.listeners) > 0 {
			return
		}
		for _, s := range stopSignals {
			if signal.Ignore(s); !slices.Contains(stops.ignored, s) {
				restoreDefault(s)
			}
		}
	}
}

// withSIGTTOUIgnored calls f, which can then change the terminal from the background.
func withSIGTTOUIgnored(f func()) {
	stops.mu.Lock()
	defer stops.mu.Unlock()
	signal.Ignore(syscall.SIGTTOU)
	f()
	for _, c := range stops.listeners {
		signal.Notify(c, syscall.SIGTTOU)
	}
}
