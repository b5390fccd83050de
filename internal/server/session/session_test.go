package session_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server/session"
)

func TestSessionExpiresAfterTimeoutSinceLastActivity(t *testing.T) {
	c := session.NewClock()
	t0 := time.Unix(1000, 0)
	at := func(s int) time.Time { return t0.Add(time.Duration(s) * time.Second) }
	c.Add(1, 4*time.Second, t0)
	c.Add(2, 4*time.Second, t0)
	c.Add(3, 9*time.Second, t0)
	c.Touch(1, at(3))
	c.Touch(99, at(3)) // an unknown session is ignored

	expect := func(s int, want ...int64) {
		t.Helper()
		got := c.Expired(at(s))
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("Expired after %d s = %v, want %v", s, got, want)
		}
	}

	expect(3)
	expect(4, 2)
	expect(5) // each expiry is reported only once

	c.Touch(2, at(5))
	expect(7, 1)
	expect(9, 2, 3)

	c.Remove(2)
	c.Touch(2, at(9))
	expect(100)

	c.Add(5, time.Second, at(100))
	c.Reset()
	expect(200)
	_, ok := c.Next()
	assert.False(t, ok, "the clock must be empty after Reset")
	assert.Zero(t, c.Len(), "the clock must be empty after Reset: Len")
}

// TestSessionExpiryAgreesWithASimpleMapOfDeadlines applies random operations to a Clock and to a simple map of
// deadlines, and compares the expired sessions.
func TestSessionExpiryAgreesWithASimpleMapOfDeadlines(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 0))

	type modelSession struct {
		deadline time.Time
		timeout  time.Duration
		reported bool
	}
	c, model := session.NewClock(), map[int64]*modelSession{}
	now := time.Unix(0, 0)

	for range 20_000 {
		now = now.Add(time.Duration(rnd.IntN(100)) * time.Millisecond)
		id := rnd.Int64N(50)
		switch rnd.IntN(6) {
		case 0:
			d := time.Duration(1+rnd.IntN(20)) * 100 * time.Millisecond
			c.Add(id, d, now)
			model[id] = &modelSession{now.Add(d), d, false}
		case 1:
			c.Remove(id)
			delete(model, id)
		case 2, 3:
			c.Touch(id, now)
			if p := model[id]; p != nil {
				p.deadline, p.reported = now.Add(p.timeout), false
			}
		default:
			var want []int64
			for id, p := range model {
				if !p.reported && !p.deadline.After(now) {
					p.reported = true
					want = append(want, id)
				}
			}
			got := c.Expired(now)
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Fatalf("Expired(%v) = %v, want %v", now, got, want)
			}
		}
	}
}

func BenchmarkTouch5000(b *testing.B) {
	c := session.NewClock()
	now := time.Now()
	for id := range int64(5000) {
		c.Add(id, time.Minute, now)
	}
	for i := range b.N {
		c.Touch(int64(i%5000), now.Add(time.Duration(i)))
	}
}
