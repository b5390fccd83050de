//go:build unix

package shutdown

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const (
	s     = time.Second
	never = time.Duration(0)
	boot  = 1000 * s // the job starts at this time
)

// process is a simulated process. Its times count from the start of the job.
type process struct {
	name       string
	daemon     bool
	background bool          // ignores SIGINT
	ends       time.Duration // by itself
	cleanup    time.Duration // after a request to end; -1 ignores it, 0 dies of it

	diedOf syscall.Signal
	dead   bool
	terms  []time.Duration
}

// event is End, or a signal for the holder.
type event struct {
	at     time.Duration
	signal syscall.Signal
}

type world struct {
	leftovers Leftovers
	lease     Lease
	events    []event
	all       []*process // the first process first

	log    []string
	overAt time.Duration
}

const grace = 10 * s

// run plays the job to its end. It asks the machine only when something has happened, or when the machine has asked for it.
func (w *world) run(t *testing.T) {
	t.Helper()
	lease := w.lease
	if lease.Kill != never {
		lease = Lease{boot + lease.Term, boot + lease.Kill}
	}
	m := New(Rules{Grace: grace, LeftoverGrace: grace, Leftovers: w.leftovers}, lease)
	events, firstReported := w.events, false
	for now, steps := time.Duration(0), 0; ; steps++ {
		if steps > 1000 {
			t.Fatalf("no end: %q", w.log)
		}
		left := w.left(now)
		if w.all[0].dead && !firstReported {
			firstReported = true
			m.MainExited(boot+now, w.all[0].diedOf)
		}
		for ; len(events) > 0 && events[0].at <= now; events = events[1:] {
			if events[0].signal == 0 {
				m.Terminate(boot + now)
			} else {
				m.Signal(boot+now, events[0].signal)
			}
		}
		step := m.Step(boot+now, left)
		if step.Over {
			w.overAt = now
			w.record(now, "over")
			return
		}
		for _, send := range step.Sends {
			w.deliver(now, send)
		}
		now = w.nextChange(t, now, step, events)
	}
}

func (w *world) left(now time.Duration) (left Remaining) {
	for _, p := range w.all {
		if p.dead = p.dead || (p.ends != never && p.ends <= now); !p.dead {
			left = Remaining{Group: left.Group || !p.daemon, Any: true}
		}
	}
	return left
}

func (w *world) nextChange(t *testing.T, now time.Duration, step Step, events []event) time.Duration {
	t.Helper()
	var times []time.Duration
	if step.Next != never {
		times = append(times, step.Next-boot)
	}
	if len(events) > 0 {
		times = append(times, events[0].at)
	}
	for _, p := range w.all {
		if !p.dead && p.ends != never {
			times = append(times, p.ends)
		}
	}
	if len(times) == 0 {
		t.Fatalf("nothing happens after %v: %q", now, w.log)
	}
	return slices.Min(times)
}

var signalNames = map[syscall.Signal]string{syscall.SIGTERM: "TERM", syscall.SIGINT: "INT", syscall.SIGHUP: "HUP", syscall.SIGKILL: "KILL"}

func (w *world) deliver(now time.Duration, send Send) {
	for _, p := range w.all {
		selected := map[Target]bool{Everyone: true, Group: !p.daemon, Daemons: p.daemon, Background: p.background}[send.To]
		if p.dead || !selected || (send.Signal == syscall.SIGTERM && len(p.terms) > 0) {
			continue
		}
		w.record(now, signalNames[send.Signal]+" "+p.name)
		if send.Signal == syscall.SIGTERM {
			p.terms = append(p.terms, now)
		}
		switch end := now + p.cleanup; {
		case send.Signal == syscall.SIGINT && p.background:
		case send.Signal == syscall.SIGKILL, p.cleanup == 0:
			p.ends, p.diedOf = now, send.Signal
		case p.cleanup > 0 && (p.ends == never || end < p.ends):
			p.ends = end
		}
	}
}

func (w *world) record(now time.Duration, what string) {
	w.log = append(w.log, fmt.Sprintf("%v %s", now.Seconds(), what))
}

func TestEndings(t *testing.T) {
	const term, interrupt, hangup = syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP
	script := func(others ...*process) []*process { return append([]*process{{name: "sh"}}, others...) }
	finished := func(others ...*process) []*process { return append([]*process{{name: "sh", ends: s}}, others...) }
	deaf := func() *process { return &process{name: "deaf", cleanup: -1} }
	daemon := func() *process { return &process{name: "daemon", daemon: true, ends: 100 * s} }
	for name, c := range map[string]struct {
		world
		want string
	}{
		"the end of the script shortens nothing": {
			world{events: []event{{at: s}}, all: script(&process{name: "step", daemon: true, cleanup: 9 * s})},
			"1 TERM sh; 1 TERM step; 10 over",
		},
		"a second reason neither repeats nor prolongs": {
			world{events: []event{{at: s}, {at: 5 * s}, {6 * s, term}}, all: script(deaf())},
			"1 TERM sh; 1 TERM deaf; 11 KILL deaf; 11 over",
		},
		"the lease cuts the grace": {
			world{lease: Lease{3 * s, 4 * s}, events: []event{{at: s}}, all: script(deaf())},
			"1 TERM sh; 1 TERM deaf; 4 KILL deaf; 4 over",
		},
		"a silent holder": {
			world{lease: Lease{3 * s, 8 * s}, all: script(deaf())},
			"3 TERM sh; 3 TERM deaf; 8 KILL deaf; 8 over",
		},
		"the two signals of timeout are one": {
			world{events: []event{{s, term}, {s + s/2, term}}, all: []*process{{name: "job", cleanup: 30 * s}}},
			"1 TERM job; 31 over",
		},
		"a later signal kills": {
			world{events: []event{{s, term}, {2 * s, interrupt}}, all: []*process{deaf(), daemon()}},
			"1 TERM deaf; 1 TERM daemon; 2 KILL deaf; 2 over",
		},
		"after a signal the grace begins when the first process ends": {
			world{events: []event{{s, term}}, all: []*process{{name: "sh", cleanup: 4 * s}, deaf()}},
			"1 TERM sh; 1 TERM deaf; 15 KILL deaf; 15 over",
		},
		"Ctrl-C spares a clean-up, and ends what ignores it": {
			world{events: []event{{s, interrupt}}, all: script(&process{name: "step", cleanup: 9 * s}, &process{name: "bg", background: true})},
			"1 INT sh; 1 INT step; 1 INT bg; 1 TERM bg; 10 over",
		},
		"Ctrl-C at the job's own terminal": {
			world{all: []*process{{name: "sh", ends: s, diedOf: interrupt}, daemon(), deaf()}},
			"1 TERM daemon; 11 TERM deaf; 21 KILL deaf; 21 over",
		},
		"a reload ends nothing": {
			world{events: []event{{s, hangup}}, all: []*process{{name: "nginx", cleanup: -1, ends: 3 * s}, daemon()}},
			"1 HUP nginx; 3 over",
		},
		"a hangup ends daemons": {
			world{events: []event{{s, hangup}}, all: script(&process{name: "daemon", daemon: true, cleanup: -1})},
			"1 HUP sh; 1 TERM daemon; 21 KILL daemon; 21 over",
		},
		"a last writer may finish": {
			world{all: finished(&process{name: "tee", ends: 9 * s}, daemon())},
			"9 over",
		},
		"leftovers in the group are ended": {
			world{all: finished(deaf(), daemon())},
			"11 TERM deaf; 21 KILL deaf; 21 over",
		},
		"a loss meanwhile ends daemons too": {
			world{events: []event{{at: 12 * s}}, all: finished(deaf(), daemon())},
			"11 TERM deaf; 12 TERM daemon; 22 KILL deaf; 22 over",
		},
		"leave": {world{leftovers: LeaveAll, all: finished(deaf(), daemon())}, "1 over"},
		"wait":  {world{leftovers: WaitForAll, all: finished(daemon())}, "100 over"},
		"kill": {
			world{leftovers: TerminateDaemons, all: finished(&process{name: "tee", ends: 4 * s}, daemon())},
			"4 TERM daemon; 4 over",
		},
		"a signal ends the wait for leftovers": {
			world{leftovers: WaitForAll, events: []event{{5 * s, interrupt}}, all: finished(daemon())},
			"5 TERM daemon; 5 over",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.run(t)
			if got := strings.Join(c.log, "; "); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func randomWorld(r *rand.Rand) *world {
	moment := func() time.Duration { return time.Duration(1+r.IntN(80)) * s / 2 }
	w := &world{leftovers: Leftovers(r.IntN(4)), lease: Lease{Term: 2 * moment()}}
	w.lease.Kill = w.lease.Term + moment()/2
	for i := range 1 + r.IntN(4) {
		w.all = append(w.all, &process{
			name: fmt.Sprint("p", i), daemon: i > 0 && r.IntN(2) == 0, background: i > 0 && r.IntN(3) == 0,
			ends: []time.Duration{never, moment()}[r.IntN(2)], cleanup: []time.Duration{-1, 0, moment() / 3}[r.IntN(3)],
		})
	}
	var at time.Duration
	for range r.IntN(3) {
		at += moment() / 4
		w.events = append(w.events, event{at, []syscall.Signal{0, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP}[r.IntN(4)]})
	}
	return w
}

func TestPromisesHoldForRandomJobs(t *testing.T) {
	testkind.Slow(t)
	for seed := range uint64(20000) {
		w := randomWorld(rand.New(rand.NewPCG(seed, 0)))
		w.run(t)
		stops, toldToEnd := 0, w.lease.Term < w.overAt
		for _, e := range w.events {
			if e.at < w.overAt && (e.signal == syscall.SIGTERM || e.signal == syscall.SIGINT) {
				stops++
			}
			toldToEnd = toldToEnd || (e.at < w.overAt && e.signal != syscall.SIGHUP)
		}
		broken := func(promise string) { t.Fatalf("seed %d: %s: %q", seed, promise, w.log) }
		if w.overAt > w.lease.Kill {
			broken("the job has run past its lease")
		}
		for _, p := range w.all {
			hurried := p.ends == w.lease.Kill || (stops > 0 && len(w.events) > 1)
			switch {
			case !p.dead && (toldToEnd || w.leftovers == WaitForAll || w.leftovers == TerminateDaemons || (!p.daemon && w.leftovers != LeaveAll)):
				broken("the job is over while " + p.name + " runs")
			case p.diedOf == syscall.SIGKILL && !hurried && (len(p.terms) == 0 || p.ends < p.terms[0]+grace):
				broken(p.name + " had no SIGTERM and whole grace")
			case len(p.terms) > 0 && len(w.events) == 0 && p.terms[0] < min(w.lease.Term, w.all[0].ends):
				broken("a healthy job was stopped")
			}
		}
	}
}
