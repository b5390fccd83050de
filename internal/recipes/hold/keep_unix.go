//go:build unix

package hold

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
)

// Keep holds a lock until ctx is done or another process calls [Release], and then releases it. It creates a local
// lock file and calls onReady with the file's name, which other processes can pass to [Check] and Release. It
// intercepts SIGTERM while it runs; the signal alone does not release the lock.
//
// If the lock is lost, Keep calls lost with a context that is done when the lock is no longer needed. It is done
// already if Keep finds the loss only while it releases the lock. The lock's znode may still exist, and is deleted
// only after lost has returned. The file exists until Keep returns, so that the script can still check it.
//
// If Keep cannot write the file, or onReady fails, it returns the error, and the caller must release the lock.
func Keep(ctx context.Context, held *recipes.Held, onReady func(file string) error, lost func(context.Context)) error {
	sigterm := make(chan os.Signal, 1)
	signal.Notify(sigterm, unix.SIGTERM)
	defer signal.Stop(sigterm)

	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, release := context.WithCancel(ctx)
	defer release()

	return keep(ctx, held, func(f *os.File) error {
		requests.Go(func() { // exits when ctx is done
			awaitReleaseRequest(ctx, f, sigterm)
			release()
		})
		return onReady(f.Name())
	}, func() { lost(ctx) })
}

func keep(ctx context.Context, held *recipes.Held, onReady func(*os.File) error, lost func()) error {
	f, err := userdir.CreateTemp("zooctl-hold-")
	if err != nil {
		return err
	}
	defer func() {
		_ = os.Remove(f.Name())
		_ = f.Close() // drops the flock, which signals that the holder is gone
	}()

	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		return err
	}
	if err := writeHolder(f, Holder{os.Getpid(), held.Path(), held.Node(), held.Fence()}); err != nil {
		return err
	}
	if err := writeDeadline(f, held); err != nil {
		return err
	}

	if err := onReady(f); err != nil {
		return err
	}

	timeout := held.Conn().SessionTimeout()
	refresh := time.NewTicker(min(timeout/32, 250*time.Millisecond))
	defer refresh.Stop()
	for {
		select {
		case <-refresh.C:
			if err := writeDeadline(f, held); err != nil {
				return err
			}
		case <-held.Lost():
			_ = writeStatus(f, held.Err().Error())
			lost()
			giveUp(ctx, held)
			<-ctx.Done()
			return nil
		case <-ctx.Done():
			releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
			defer cancel()

			// The lock znode may have been deleted after the last heartbeat.
			isDeleted := errors.Is(held.Conn().Confirm(releasing, held.Nodes()...), ops.ErrNoNode)
			if isDeleted {
				_ = writeStatus(f, lease.ErrDeleted.Error())
			}
			if isDeleted || held.Err() != nil {
				lost()
			}
			return held.Release(releasing)
		}
	}
}

// giveUp releases a lost lock, whose znode may still exist.
func giveUp(ctx context.Context, held *recipes.Held) {
	if session.IsOwnedByProgram(ctx) {
		_ = held.Conn().Close() // the session expires even if this fails
		return
	}

	// The caller may have other uses for the session.
	err := held.Release(ctx)
	if errors.Is(err, ops.ErrNoAuth) && !errors.Is(held.Err(), lease.ErrDeleted) {
		_ = held.Conn().Close()
	}
}
