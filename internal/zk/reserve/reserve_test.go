package reserve

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
)

func TestWaitersGetNameInOrderOfArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table Table
		first := Try(&table, "/a")

		const quitter = 2
		quitting, quit := context.WithCancel(t.Context())
		proceed := make(chan struct{})
		var order []int
		for n := range 5 {
			ctx := t.Context()
			if n == quitter {
				ctx = quitting
			}
			go func() {
				if name, err := Await(ctx, &table, "/a"); err == nil {
					<-proceed
					order = append(order, n)
					name.Free()
				}
			}()
			synctest.Wait()
		}

		quit()
		synctest.Wait()

		first.Free()
		assert.Nil(t, Try(&table, "/a"), "Try while other calls are waiting")

		close(proceed)
		synctest.Wait()
		assert.Equal(t, []int{0, 1, 3, 4}, order, "order of the reservations")
		assert.Empty(t, table.names, "entries after the last reservation")
	})
}

func TestWaiterThatQuitsAsItsTurnComesPassesNameOn(t *testing.T) {
	t.Parallel()
	var table Table
	first := Try(&table, "/a")
	name, turn := table.reserveOrEnqueue("/a")

	first.Free()
	name.stopWaiting(turn)
	assert.NotNil(t, Try(&table, "/a"), "Try after the only waiter has quit")
}
