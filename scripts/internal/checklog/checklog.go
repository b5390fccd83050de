// Package checklog reports shell checks that ran on another system, such as a virtual machine, as Go subtests.
//
// For each check, the log contains "@check NAME", the check's output, and "@exit CODE". "@finished" follows the last
// check.
package checklog

import (
	"regexp"
	"strings"
	"testing"
)

var checkPattern = regexp.MustCompile(`(?s)@check (\w+)(.*?)@exit (\d+)`)

// Finished reports whether the system ran all of its checks.
func Finished(log string) bool { return strings.Contains(log, "@finished") }

// Report runs a subtest for each check in the log. The subtest fails unless the check exited with code 0.
func Report(t *testing.T, log string) {
	t.Helper()
	checks := checkPattern.FindAllStringSubmatch(log, -1)
	if len(checks) == 0 {
		t.Fatalf("the log contains no checks:\n%s", log)
	}

	for _, check := range checks {
		name, output, code := check[1], check[2], check[3]
		t.Run(name, func(t *testing.T) {
			t.Log(output)
			if code != "0" {
				t.Errorf("exit code %s, want 0", code)
			}
		})
	}
}
