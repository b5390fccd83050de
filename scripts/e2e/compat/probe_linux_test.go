package compat

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// probe holds test cases derived from one command line, for example by adding "-o json". Every case starts from the
// same saved copy of the znodes and files, so the cases cannot affect each other.
type probe struct {
	state    string
	variants []variant
}

var (
	startsServers = regexp.MustCompile(`\b(cluster (up|run)|zooctl (server|demo))\b`)
	// timingDependent matches commands that depend on timing or inject their own faults.
	timingDependent = regexp.MustCompile(`\bbench\b|--chaos|--fault|--(for|timeout|max-hold|connect-timeout)[ =]\d+ms|(-w|--wait) \d+ms|\bsleep\b`)
)

// addProbe derives test cases from a command line, for example by adding "-o json" or replacing a number with 0. The
// cases run later, so addProbe saves the current znodes and files for them. It returns false if more than one server is
// involved, because it can save only one server's data.
func (r *jobRunner) addProbe(command string, asWritten bool) bool {
	if r.size > 1 || startsServers.MatchString(command) {
		return false
	}
	w, ok := split(command)
	if !ok || background.MatchString(command) || timingDependent.MatchString(command) {
		return true
	}

	var p probe
	if asWritten {
		p.variants = []variant{{name: "as written", command: command}}
	}
	if !r.shapes[w.shape()] || strings.HasPrefix(r.Input.Name, "idioms/") {
		r.shapes[w.shape()] = true
		p.variants = append(p.variants, slices.DeleteFunc(w.variants(), func(v variant) bool {
			return !slices.Contains(r.Input.Always, v.name) && !r.isSampled(v.name+v.command)
		})...)
	}

	if len(p.variants) > 0 {
		p.state = fmt.Sprintf("/tmp/state-%d", len(r.probes))
		output(r.t, "/tmp", "cp", "-a", "--sparse=always", stateDir, p.state)
		r.probes = append(r.probes, p)
	}
	return true
}

func (r *jobRunner) compareVariants(p probe) {
	for _, v := range p.variants {
		r.compare(v.name, func(round int) []difference {
			idleTimeout := timeoutForRound(round, 500*time.Millisecond)
			if slices.Contains(r.Input.Always, v.name) { // the script requested this variant, so the command is known to exit
				idleTimeout = r.Input.IdleTimeout
			}
			if v.fault != "" {
				return r.differencesUnderFaults(p, v, idleTimeout)
			}
			old, _ := r.runVariant(oldProgram, p, v, idleTimeout, 0)
			now, _ := r.runVariant(newProgram, p, v, idleTimeout, 0)
			return differences(old, now)
		})
	}
}

// runVariant runs v.command with the given zooctl executable, starting from the znodes and files saved in p. If v.fault
// is set, a proxy makes one write request fail: the first if faultAt is 1, and so on. The "writes" result lists the
// write requests that the proxy saw.
func (r *jobRunner) runVariant(program string, p probe, v variant, idleTimeout time.Duration, faultAt int) (res *result, writes []string) {
	require.NoError(r.t, os.RemoveAll(stateDir))
	output(r.t, "/tmp", "cp", "-a", p.state, stateDir)
	s := startServers(r.t, 1, false)
	defer s.stop()

	if v.prepare != nil {
		s.asSuper(r.chroot, func(ctx context.Context, c *ops.Conn) error {
			_ = v.prepare(ctx, c) // a failed setup affects the release and the current build equally
			return nil
		})
	}
	if v.before != "" {
		useProgram(r.t, oldProgram)
		s.bash(v.before, time.Minute)
	}

	useProgram(r.t, program)
	command, endFaults := v.command, func() []string { return nil }
	if v.fault != "" {
		var address string
		address, endFaults = s.startFaultProxy(v.fault, faultAt)
		command = fmt.Sprintf("ZOOCTL_SERVERS=${ZOOCTL_SERVERS/%s/%s}\n%s", s.addresses[0], address, command)
	}

	res = &result{}
	run := s.bash
	if v.terminal {
		run = s.bashOnTerminal
	}
	o := run(command, idleTimeout)
	o.racy = v.fault != ""
	writes = endFaults() // stop the faults first, so that a late write cannot expire the session that reads the final state

	res.addCommand(v.command, o)
	if res.statusOnly = o.status == waiting || faultAt > 0 && o.status != "0"; !res.statusOnly {
		r.addState(res, s)
	}
	for i := range res.observations {
		res.observations[i].n, res.observations[i].command = 1, res.observations[0].command
	}
	return res, writes
}

type fault string

const (
	loseReply fault = "lose-reply" // the servers apply the write, and the connection breaks
	expire    fault = "expire"     // the session expires before the write is applied
)

// startFaultProxy starts a proxy that injects the failure f into one write request. The argument "at" selects that
// request, counting from 1. The returned function disables the injection and returns the write requests seen so far.
func (s *servers) startFaultProxy(f fault, at int) (address string, end func() []string) {
	var mu sync.Mutex
	var seen []string
	proxy := faultproxy.New(s.t, s.addresses[0], faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if !r.Op.IsWrite() || r.Op == wire.OpSync || r.Op == wire.OpCloseSession {
			return faultproxy.Fate{}
		}

		write := fmt.Sprint(r.Op, " ", r.Path)
		for _, op := range r.Ops {
			write += fmt.Sprint(" ", op.Op, " ", op.Path)
		}

		mu.Lock()
		defer mu.Unlock()
		if seen = append(seen, masked(write)); len(seen) != at {
			return faultproxy.Fate{}
		}
		if f == expire {
			s.expireAll()
		}
		return faultproxy.Fate{Cut: f == expire, CutReply: f == loseReply}
	}})

	return proxy.Addr, func() []string {
		mu.Lock()
		defer mu.Unlock()
		at = 0
		return slices.Clone(seen)
	}
}

// maxFaults limits fault injection to a command's first few write requests. Later writes usually come from a loop, so
// failing them would test nothing new.
const maxFaults = 8

// differencesUnderFaults compares how a released zooctl and the current build react to a failed write. It runs a
// command repeatedly with each build, failing the first write, then the second, and so on. The builds may send
// different writes, so it reports only results of the current build that match no run of the released build.
func (r *jobRunner) differencesUnderFaults(p probe, v variant, idleTimeout time.Duration) (all []difference) {
	plain, writes := r.runVariant(oldProgram, p, v, idleTimeout, 0)
	if plain.observations[0].text == waiting {
		return nil
	}

	idleTimeout += 3 * time.Second // allow for the client's reconnect delay
	known := []*result{plain}
	for at := 1; at <= min(len(writes), maxFaults); at++ {
		old, _ := r.runVariant(oldProgram, p, v, idleTimeout, at)
		known = append(known, old)
	}

	for at := 1; at <= maxFaults; at++ {
		now, writes := r.runVariant(newProgram, p, v, idleTimeout, at)
		if len(writes) < at {
			break
		}
		if slices.ContainsFunc(known, func(old *result) bool { return len(differences(old, now)) == 0 }) {
			continue
		}
		for _, d := range differences(known[min(at, len(known)-1)], now) {
			d.n, d.command = at, d.command+" # at "+writes[at-1]
			all = append(all, d)
		}
	}
	return all
}
