package subprocess

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops/reexec"
)

// unitTime is how long a sender may take from one process of a unit to the next.
const unitTime = 200 * time.Millisecond

// UntilKilled returns a context that ends at a signal for this holder alone. That is how a script gives up what has no
// command to release it. If all its processes get the signal, as when systemd stops its unit, the script needs what is
// held for its cleanup. Only a second process can show the difference.
func UntilKilled(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancel(parent)
	received := make(chan os.Signal, 1)
	signal.Notify(received, endSignals()...)
	wasSignalled := startWitness()
	var listening sync.WaitGroup
	listening.Go(func() { // ends with ctx at the latest
		select {
		case <-received:
			await.Pause(ctx, unitTime)
		case <-ctx.Done():
		}
		if !wasSignalled() {
			cancel()
		}
	})
	return ctx, func() {
		cancel()
		listening.Wait()
		signal.Stop(received)
	}
}

// startWitness starts an idle shell that ends with this process, if there is one to start. finish ends it, and reports
// whether a signal had done so.
func startWitness() (finish func() (signalled bool)) {
	none := func() bool { return false }
	// With the role and the session of a holder, it is not taken for a part of the job around the script.
	holder, err := reexec.Command(HolderRole, programName, os.Environ())
	if err != nil {
		return none
	}
	w := exec.Command("/bin/sh", "-c", `trap 'exit 131' QUIT; TMOUT=; read witness; exit 0`) // not advice: a shell runs it
	w.Env, w.Dir = holder.Env, "/"
	inNewSession(w)
	input, err := w.StdinPipe()
	if err != nil || w.Start() != nil {
		return none
	}
	return func() bool {
		_ = input.Close() // nothing was written
		return w.Wait() != nil
	}
}
