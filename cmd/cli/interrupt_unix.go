//go:build unix

package cli

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

// InterruptSelf ends this program by SIGINT. After a normal exit, a shell assumes that the interrupt was
// handled, and continues the script. The target is this process, or 0 for its process group if that has not
// received the signal yet.
func InterruptSelf(target int) {
	signal.Reset(os.Interrupt)
	_ = syscall.Kill(target, syscall.SIGINT)
	time.Sleep(time.Second) // it ends this program at once, unless it is ignored
}
