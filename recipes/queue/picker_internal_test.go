package queue

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPickerChoosesTheNextAction(t *testing.T) {
	t.Parallel()
	collide := func(p *picker) { p.recordClaims(claimResult{collided: true}, true) }
	draw := func(r drawResult) func(*picker) {
		return func(p *picker) {
			collide(p)
			p.recordDraw(r)
		}
	}
	claimRest := action{kind: claimNames, names: []string{"b", "c"}}
	drawTwo := action{kind: drawTickets, tickets: 2}
	readAgain := action{kind: rereadList}

	for name, c := range map[string]struct {
		event     func(*picker)
		hasReread bool
		want      action
	}{
		"successful claim":   {event: func(p *picker) { p.recordClaims(claimResult{gotItem: true}, true) }, want: claimRest},
		"replaced entry":     {event: func(p *picker) { p.recordClaims(claimResult{replaced: true}, true) }, want: readAgain},
		"failed batch":       {event: func(p *picker) { p.recordFailedBatch(true) }, want: readAgain},
		"released items":     {event: (*picker).recordRelease, want: readAgain},
		"pause":              {event: (*picker).recordPause, want: readAgain},
		"exhausted list":     {event: func(p *picker) { p.pick(2) }, want: readAgain},
		"old list":           {event: func(*picker) { time.Sleep(2 * listMaxAge) }, want: readAgain},
		"collision":          {event: collide, want: drawTwo},
		"used ticket":        {event: draw(drawResult{tickets: 1, items: 1}), want: drawTwo},
		"unused ticket":      {event: draw(drawResult{tickets: 1}), hasReread: true, want: readAgain},
		"failed draw":        {event: draw(drawResult{}), hasReread: true, want: readAgain},
		"invitation":         {event: draw(drawResult{tickets: 1, items: 1, invited: true}), want: readAgain},
		"ticket far ahead":   {event: draw(drawResult{tickets: 1, items: 1, lead: 3, running: 4}), want: readAgain},
		"ticket a bit ahead": {event: draw(drawResult{tickets: 1, items: 1, lead: 2, running: 4}), want: drawTwo},
		"slow collision":     {event: func(p *picker) { time.Sleep(2 * listMaxAge); collide(p) }, hasReread: true, want: drawTwo},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newPicker()
			p.reset()
			for _, name := range []string{"a", "b", "c"} {
				p.add(entry{name: name})
			}
			assert.Equal(t, action{kind: claimNames, names: []string{"a"}}, p.next(1, true, false), "%s: first action", name)

			c.event(&p)
			assert.Equal(t, c.want, p.next(2, true, c.hasReread), "%s: next action", name)
		})
	}
}
