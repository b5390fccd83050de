package holding

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/recipes/runner"
)

func TestCrashLoopIsLoggedLessAndLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		l := restartLog{notice: func(line string) { log.WriteString(line + "\n") }}

		for _, step := range []struct {
			runs, code int
			runTime    time.Duration
			want       int
		}{{100, 3, time.Second, 7}, {1, 4, time.Second, 0}, {5, 4, time.Hour, 5}} {
			log.Reset()
			for range step.runs {
				done := l.reportTakeover("/leader")
				time.Sleep(step.runTime)
				synctest.Wait()
				done()
				l.reportExit(runner.Outcome{Code: step.code})
			}
			if got := strings.Count(log.String(), "rejoining"); got != step.want {
				t.Errorf("%d runs of %v logged %d exits, want %d:\n%s", step.runs, step.runTime, got, step.want, &log)
			}
		}

		if got := strings.Count(log.String(), "became the leader"); got != 5 {
			t.Errorf("five long runs after a crash loop logged %d takeovers, want 5:\n%s", got, &log)
		}
	})
}
