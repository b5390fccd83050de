package wrappers

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// These tests check the workarounds that docs/guides/locks.md gives for the differences from flock.

func TestWorkaroundForCtrlCInParallelSteps(t *testing.T) {
	servers := ensemble(t)
	testkind.Program(t, "make")
	t.Parallel()
	for _, line := range []string{"make -j2 a b c", "xargs -a hosts -P 2 -n 1 ./locked"} {
		for _, hold := range []string{"flock $1.lock", "zooctl lock run $P/$1 --"} {
			t.Run(line+","+hold, func(t *testing.T) {
				t.Parallel()
				s := newScene(t, servers)
				s.run(`echo a b c > hosts; echo 'a b c: ; ./locked $@' > Makefile`)
				s.script("locked", "exec "+hold+" ./deploy $1 < /dev/null")
				// Each step's cleanup waits for the other's, so both must get the signal at once.
				s.script("deploy", dashScript+`trap 'touch $1.stops; until [ -e a.stops -a -e b.stops ]; do sleep 0.1; done; exit 1' INT
					touch $1.began; while :; do sleep 0.1; done`)
				s.converse(line, []turn{{"a.began", ""}, {"b.began", "\x03"}})
				s.await("a.stops")
				s.await("b.stops")
				if s.exists("c.began") {
					t.Error("a step started after Ctrl-C")
				}
			})
		}
	}
}

func TestWorkaroundForPkill(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("nightly.sh", `trap 'sleep 0.5 && echo clean >> log' EXIT; `+steps["slow"])
	s.start("HOLD ./nightly.sh")
	s.await("ready")
	s.run(`kill $(pgrep -f "^zooctl lock run $P ")`)
	if log := s.sortedLog(); !slices.Equal(log, []string{"clean\n"}) {
		t.Errorf("the log has %q", log)
	}
}

func TestWorkaroundForAStepThatOutlivesItsScript(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for name, c := range map[string]struct {
		line, take string
		withFlock  bool
	}{
		"flock":    {"./script", "exec 9> lockfile; flock 9", true},
		"lock run": {"zooctl lock run $P --grace 1m -- ./script", ":", false},
		"trap":     {"./script", "trap 'exit 143' TERM; zooctl lock hold $P --pid $$", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, c.withFlock)
			s.script("step", `trap '' TERM; touch ready; until [ -e finish ]; do sleep 0.1; done; sleep 1; echo step >> log`)
			s.script("script", c.take+"; ./step; echo further step >> log")
			s.holder(c.line)
			s.start("./line")
			s.await("ready")
			s.signalHolder(syscall.SIGTERM)
			s.run(`touch finish; HOLD sh -c 'echo next holder >> log'`)
			if log := s.read("log"); log != "step\nnext holder\n" {
				t.Errorf("the log has %q", log)
			}
		})
	}
}

func TestLeftoversFlagKeepsAService(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, command := range []string{"watch $P --initial --count 1", "find $P", "update $P", "proxy", "cluster run"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			s.script("restart", "nohup ./slow &> /dev/null & echo started")
			s.run("zooctl create $P; zooctl " + command + " -- ./restart 2> stderr")
			hinttest.Values(t, "cli.keepLeftovers", s.read("stderr"))
			s.run("zooctl " + command + " --leftovers leave -- ./restart; touch finish")
			s.until("the service to finish", func() bool { return strings.Contains(s.read("log"), "ends") })
		})
	}
}

func TestShellEscapeDoesNotSuggestAFlag(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("restart", "nohup ./slow &> /dev/null &")
	s.run("echo '!./restart' | zooctl shell 2> stderr")
	if text := s.read("stderr"); !strings.Contains(text, "remaining processes") || strings.Contains(text, "--leftovers") {
		t.Errorf("stderr: %q", text)
	}
}
