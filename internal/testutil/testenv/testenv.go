// Package testenv isolates a test binary from the user's settings and home directory. Importing it is enough, so it
// also works in packages without a TestMain. Packages must and testkind import it.
package testenv

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// Isolated is the entry that marks an environment as already isolated. A test that runs its own binary with test flags
// and a hand-made environment must add it.
const Isolated = isolatedVariable + "=1"

const isolatedVariable = "ZOOCTL_TEST_CLEAN"

func init() { //nolint:gochecknoinits // most test packages have no TestMain
	// Test binaries also act as zooctl and as servers. Those processes must keep the environment that the test chose.
	runsTests := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.") })
	if runsTests && os.Getenv(isolatedVariable) == "" {
		isolate()
	}
}

func isolate() {
	env := map[string]string{isolatedVariable: "1", "LANG": "C.UTF-8"}
	// Tests that build programs still need the user's Go caches.
	if out, err := exec.Command("go", "env", "-json", "GOCACHE", "GOMODCACHE", "GOPATH", "GOENV").Output(); err == nil {
		_ = json.Unmarshal(out, &env)
	}
	if options := os.Getenv("JAVA_TOOL_OPTIONS"); options != "" && os.Getenv("ZOOCTL_TEST_APACHE") != "" {
		env["JAVA_TOOL_OPTIONS"] = options // scripts/ci/apache.sh tunes the JVMs
	}

	self, err := os.Executable()
	if err != nil {
		panic(err)
	}
	// 'go test' deletes the directory of the test binary, even after a crash. Programs create the home directory
	// when they first write to it.
	home := filepath.Join(filepath.Dir(self), "home"+strconv.Itoa(os.Getpid()))
	if env["HOME"] = home; runtime.GOOS == "windows" {
		env["AppData"], env["LocalAppData"] = home, home
	}

	userSetting := regexp.MustCompile(`^(ZOOCTL_|ZOO_|ZK_|ZOOKEEPER_|XDG_|LC_|KRB5|SUDO_|LESS|WATCHDOG_|BASH_FUNC_|PARALLEL)|JVMFLAGS$|JAVA_(TOOL_)?OPTIONS$|` +
		`^(LANGUAGE|NO_COLOR|EDITOR|VISUAL|PAGER|CDPATH|ENV|BASH_ENV|ZDOTDIR|INPUTRC|HISTFILE|PS1|PROMPT_COMMAND|KAFKA_OPTS|ZOOCFGDIR|NOTIFY_SOCKET)$`)
	testSetting := regexp.MustCompile(`^(ZOOCTL_TEST_.*|ZOOCTL_UPDATE_SCREENS|ZOOKEEPER_HOME)$`)
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); userSetting.MatchString(name) && !testSetting.MatchString(name) {
			_ = os.Unsetenv(name)
		}
	}
	for name, value := range env {
		_ = os.Setenv(name, value)
	}
}
