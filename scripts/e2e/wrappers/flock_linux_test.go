package wrappers

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Each test script runs twice: the placeholder HOLD stands first for "flock FILE" and then for "zooctl lock run PATH".
// The placeholder OTHER stands for a second client of the same lock.
func TestLockRunGivesTheSameOutputAndExitCodeAsFlock(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, line := range []string{
		`HOLD -c 'echo $((1 + 2)) | tr 3 x; exit 4'`,
		`SHELL=/bin/bash HOLD -c 'echo ${BASH_VERSION:+bash}'`,
		`printf 'echo "$0 $1"' > plain; chmod +x plain; HOLD -- ./plain argument`,
		`HOLD -- setsid sh -c 'sleep 0.2; echo waited; exit 5'`,
		`HOLD -- sh -c 'kill -TERM $$'`,
		`echo input | HOLD -- cat`,
		`HOLD -- sh -c 'echo third >&3; cat <&7' 3>&1 7< work`,
		`umask 027; ulimit -Sn 321; HOLD -- sh -c 'umask; ulimit -Sn; pwd | grep -c wrappers'`,
		`nohup HOLD -- sh -c 'kill -HUP $$; echo survived'`,
		`HOLD -- sh -c 'yes | head -n 1'`,
		`HOLD -- sh -c 'ls /proc/$$/fd | grep -c "^[012]$"'`,
		`FLAGS=-s HOLD -c 'FLAGS="-s -n -E 9" OTHER -c "echo shared"'`,
		`FLAGS=-s HOLD -c 'FLAGS="-x -n -E 9" OTHER -c "echo shared"'`,
		`FLAGS="-s -x" HOLD -c 'FLAGS="-s -w 0.1 -E 9" OTHER -c "echo shared"'`,
		`FLAGS="-x -s" HOLD -c 'FLAGS="-s -n -E 9" OTHER -c "echo shared"'`,
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			answer := func(holder string) string {
				f := newFixture(t, servers)
				f.script("HOLD", holder)
				f.script("OTHER", "unset ZOOCTL_LOCKS; "+holder)
				out, _ := f.bash(line + "; echo status $?").Output()
				return string(out)
			}

			want := answer(`[ "$1" != -- ] || shift; exec flock $FLAGS lockfile "$@"`)
			assert.NotContains(t, want, "status 127", "result with flock")
			assert.Equal(t, want, answer(`exec zooctl lock run $FLAGS $P "$@"`), "result with flock (expected) and zooctl (actual)")
		})
	}
}

func TestChildCommandCanRunZooctlEvenIfZooctlIsNotOnPATH(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.run(`export PATH=/usr/bin:/bin
		[ "$(./zooctl lock run $P -- sh -c 'zooctl ls /zookeeper' | head -n 1)" = config ]
		[ "$(./zooctl cluster run -- zooctl ls /)" = zookeeper ]
		[ "$(echo '! zooctl ls /zookeeper' | ./zooctl shell | head -n 1)" = config ]`)
}
