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

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// probe is the variants of one command, and a copy of the state that the release had reached before it. Each variant
// begins there, so that no later command depends on it.
type probe struct {
	state    string
	variants []variant
}

var (
	startsServers = regexp.MustCompile(`\b(cluster (up|run)|zooctl (server|demo))\b`)
	// unsteady finds the commands whose answer is a matter of speed, or that bring faults of their own.
	unsteady = regexp.MustCompile(`\bbench\b|--chaos|--fault|--(for|timeout|max-hold|connect-timeout)[ =]\d+ms|(-w|--wait) \d+ms|\bsleep\b`)
)

// addProbe is called before a command runs. It reports false if later states will be more than files.
func (r *trial) addProbe(command string, asWritten bool) bool {
	if r.size > 1 || startsServers.MatchString(command) {
		return false
	}
	w, ok := split(command)
	if !ok || background.MatchString(command) || unsteady.MatchString(command) {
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

func (r *trial) compareVariants(p probe) {
	for _, v := range p.variants {
		r.compare(v.name, func(round int) []difference {
			patience := patienceIn(round, 500*time.Millisecond)
			if slices.Contains(r.Input.Always, v.name) { // the idiom is written for this variant, so it is known to exit
				patience = r.Input.Patience
			}
			if v.fault != "" {
				return r.differencesUnderFaults(p, v, patience)
			}
			old, _ := r.runVariant(oldProgram, p, v, patience, 0)
			now, _ := r.runVariant(newProgram, p, v, patience, 0)
			return differences(old, now)
		})
	}
}

// runVariant runs a variant, with its fault at the write with that number, from 1. With a fault, it returns the writes.
func (r *trial) runVariant(program string, p probe, v variant, patience time.Duration, faultAt int) (res *result, writes []string) {
	must(r.t, os.RemoveAll(stateDir))
	output(r.t, "/tmp", "cp", "-a", p.state, stateDir)
	s := startServers(r.t, 1, false)
	defer s.stop()
	if v.prepare != nil {
		s.asSuper(r.chroot, func(ctx context.Context, c *ops.Conn) error {
			_ = v.prepare(ctx, c) // if the servers refuse it, they do so for both programs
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
		address, endFaults = s.disturb(v.fault, faultAt)
		command = fmt.Sprintf("ZOOCTL_SERVERS=${ZOOCTL_SERVERS/%s/%s}\n%s", s.addresses[0], address, command)
	}
	res = &result{}
	run := s.bash
	if v.terminal {
		run = s.bashOnTerminal
	}
	o := run(command, patience)
	o.racy = v.fault != ""
	writes = endFaults() // a late write from the background must not end the session that reads the znodes
	res.addCommand(v.command, o)
	if res.statusOnly = o.status == waiting || faultAt > 0 && o.status != "0"; !res.statusOnly {
		r.addState(res, s)
	}
	for i := range res.facts {
		res.facts[i].n, res.facts[i].command = 1, res.facts[0].command
	}
	return res, writes
}

type fault string

const (
	loseReply fault = "lose-reply" // the servers apply the write, and the connection breaks
	expire    fault = "expire"     // the session ends in place of the write
)

// disturb starts a proxy with a fault at one write. After end there is no fault; it describes the writes so far.
func (s *servers) disturb(f fault, at int) (address string, end func() []string) {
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

// mostFaults limits the writes of one command that get a fault. Later ones repeat what a loop has done.
const mostFaults = 8

// differencesUnderFaults has each write of each program fail in turn. The programs need not make the same writes, so a
// result of today's counts as a difference only if no fault gives it with the release, nor the absence of faults.
func (r *trial) differencesUnderFaults(p probe, v variant, patience time.Duration) (all []difference) {
	plain, writes := r.runVariant(oldProgram, p, v, patience, 0)
	if plain.facts[0].text == waiting {
		return nil
	}
	patience += 3 * time.Second // a client pauses before it connects again
	known := []*result{plain}
	for at := 1; at <= min(len(writes), mostFaults); at++ {
		old, _ := r.runVariant(oldProgram, p, v, patience, at)
		known = append(known, old)
	}
	for at := 1; at <= mostFaults; at++ {
		now, writes := r.runVariant(newProgram, p, v, patience, at)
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
