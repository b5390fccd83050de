package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
)

// watches maps a label to the channel of a pending watch.
type watches map[string]<-chan zk.Event

// recordFired records which watches have fired. It first triggers a watch of its own and waits for that
// event, because all earlier events arrive before it.
func (p *peer) recordFired(label string, w watches) error {
	p.markerCount++
	markerPath := fmt.Sprintf("/fence-%d", p.markerCount)
	_, _, passed, err := p.ExistsW(markerPath)
	if err != nil {
		return err
	}
	if _, err := p.Create(markerPath, nil, zk.FlagEphemeral, openACL); err != nil {
		return err
	}

	select {
	case <-passed:
	case <-time.After(waitTimeout):
		return errors.New("timed out waiting for a watch event")
	}

	var all []string
	for name, c := range w {
		select {
		case e := <-c:
			all = append(all, name+": "+formatEvent(e))
			delete(w, name)
		default:
		}
	}
	slices.Sort(all)
	p.printf("%s: [%s]", label, strings.Join(all, ", "))

	return p.Delete(markerPath, -1)
}

// watch sets a data, an exists and a child watch on path. It skips those whose request fails.
func (p *peer) watch(w watches, path string) {
	_, _, c, err := p.GetW(path)
	w.add("data of "+path, c, err)
	_, _, c, err = p.ExistsW(path)
	w.add("existence of "+path, c, err)
	_, _, c, err = p.ChildrenW(path)
	w.add("children of "+path, c, err)
}

func (w watches) add(name string, c <-chan zk.Event, err error) {
	if err == nil {
		w[name] = c
	}
}

func (p *peer) testWatches() error {
	b, err := connect(p.servers)
	if err != nil {
		return err
	}
	end := sync.OnceFunc(b.Close)
	defer end()

	w := watches{}
	steps := []struct {
		label, watch string
		do           func() error
	}{
		{"before creation", "/w", func() error { return nil }},
		{"creation", "", func() error { return createErr(p.Create("/w", nil, 0, openACL)) }},
		{"creation of a child", "/w", func() error { return createErr(p.Create("/w/c", nil, 0, openACL)) }},
		{"change", "", func() error { return setErr(p.Set("/w", nil, -1)) }},
		{"a second change", "", func() error { return setErr(p.Set("/w", nil, -1)) }},
		{"change of a child", "/w", func() error { return setErr(p.Set("/w/c", nil, -1)) }},
		{"change by another", "", func() error { return setErr(b.Set("/w", nil, -1)) }},
		{"deletion of a child", "/w/c", func() error { return p.Delete("/w/c", -1) }},
		{"an ephemeral of another", "/w/e", func() error { return createErr(b.Create("/w/e", nil, zk.FlagEphemeral, openACL)) }},
		{"the end of its session", "/w/e", func() error { end(); return nil }},
		{"deletion", "/w", func() error { return p.Delete("/w", -1) }},
	}

	for _, s := range steps {
		if s.watch != "" {
			p.watch(w, s.watch)
		}
		if err := s.do(); err != nil {
			return fmt.Errorf("%s: %w", s.label, err)
		}
		if err := p.recordFired(s.label, w); err != nil {
			return fmt.Errorf("%s: %w", s.label, err)
		}
	}

	p.printf("never fired: %d", len(w))
	return nil
}

func createErr(_ string, err error) error { return err }

func setErr(_ *zk.Stat, err error) error { return err }

var guid = regexp.MustCompile("[0-9a-f]{32}")

func (p *peer) testProtectedCreate() error {
	if _, err := p.Create("/p", nil, 0, openACL); err != nil {
		return err
	}
	for range 2 {
		name, err := p.CreateProtectedEphemeralSequential("/p/x-", []byte("v"), openACL)
		p.result("protected "+guid.ReplaceAllString(name, "GUID"), err)
	}
	_, err := p.CreateProtectedEphemeralSequential("/none/x-", nil, openACL)
	p.result("protected without parent", err)
	return p.deleteAll("/p")
}

// testLocks has two sessions acquire go-zookeeper's Lock one after the other.
func (p *peer) testLocks() error {
	b, err := connect(p.servers)
	if err != nil {
		return err
	}
	defer b.Close()

	first, second := zk.NewLock(p.Conn, "/lock/of/two", openACL), zk.NewLock(b, "/lock/of/two", openACL)
	p.result("first", first.Lock())
	p.result("first again", first.Lock())

	got := make(chan error, 1)
	go func() { got <- second.LockWithData([]byte("second")) }() // returns when the lock is acquired or the session is closed
	for n, end := 0, time.Now().Add(waitTimeout); n < 2; {
		names, _, err := p.Children("/lock/of/two")
		if err != nil || time.Now().After(end) {
			return errors.Join(err, errors.New("the second session never queued for the lock"))
		}
		n = len(names)
	}
	select {
	case err := <-got:
		p.result("second did not wait", err)
	default:
		p.printf("second waits")
	}

	p.result("first unlocks", first.Unlock())
	select {
	case err := <-got:
		p.result("second", err)
	case <-time.After(waitTimeout):
		return errors.New("the second session never acquired the lock")
	}

	p.result("first unlocks again", first.Unlock())
	p.result("second unlocks", second.Unlock())
	if _, err := p.Sync("/lock"); err != nil {
		return err
	}
	p.children("left of it", "/lock/of/two")
	return errors.Join(p.Delete("/lock/of/two", -1), p.Delete("/lock/of", -1), p.Delete("/lock", -1))
}
