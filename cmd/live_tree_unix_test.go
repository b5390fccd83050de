//go:build linux || darwin

package cmd

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// outputOf runs a line as in a script, checks its exit code, and returns stdout and stderr.
func (o *operator) outputOf(status int, line string) string {
	o.t.Helper()
	d := &dialog{}
	o.expect(status, line, d)
	return d.output.String()
}

// mentions checks whether the output of a successful line contains text.
func (o *operator) mentions(line, text string, want bool) {
	o.t.Helper()
	if output := o.outputOf(0, line); strings.Contains(output, text) != want {
		o.t.Errorf("%s: mentions %q: %v, want %v\n%s", line, text, !want, want, output)
	}
}

func TestUndoAndRedoRestoreTheACLOfAnEphemeralZnode(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/config", "1")
	if _, err := o.other.Create(t.Context(), "/one/app/alive", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	before := o.contents()
	o.must("acl set -r /app world:anyone:a") // not even readable
	o.must("undo")
	o.holds(before, "undo")
	o.must("undo 2")
	o.expect(77, "get /app/alive", &dialog{})
	o.must("undo 3")
	o.holds(before, "the second undo")
}

func TestUndoDeletesACopyWithARestrictedParent(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	defer o.must("acl set -r / world:anyone")
	o.create("/one/app/closed/x", "1")
	o.must("acl set /app/closed world:anyone:cra")
	o.mentions("rm -r /app --dry-run", "permission d (delete) on /app/closed", true)
	before := o.contents()
	o.must("cp /app /copy")
	o.must("undo")
	o.holds(before, "undo")

	o.must("acl set /app/closed world:anyone:dra")
	o.must("mv /app/closed/x /moved")
	o.mentions("undo --dry-run", "permission c (create) on /app/closed", true)
}

func TestExportWithANetworkACLCanBeImported(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/db/host", "db1")
	o.must("acl set -r /app ip:127.0.0.0/8:cdrwa world:anyone:")
	o.must("export /app ~/app.yaml")
	o.must("import ~/app.yaml /copy")
	o.must("diff /app /copy")
}

func TestPermissionsAfterAnIPv6AddressRoundTrip(t *testing.T) {
	testkind.Embedded(t, "not every version of Apache ZooKeeper accepts IPv6 addresses in ACLs")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app", "")
	o.must("acl set /app world:anyone ip:::1:a")
	o.must("export /app ~/app.yaml")
	o.must("import ~/app.yaml /copy")
	o.mentions("acl get /copy", "ip:::1:a\n", true)
}

func TestQuietDoesNotHideALockout(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app", "")
	o.mentions("acl set /app world:anyone:r --quiet", "loses the permission a", true)
}

func TestScriptIsWarnedOnlyOfADoubtfulIgnore(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	for _, line := range []string{"export /app ~/idle.yaml", "apply ~/app.yaml /stage", "apply ~/app.yaml --prune", "cp /app /copy --overwrite"} {
		for pattern, want := range map[string]bool{
			"/app/idle": false, "/**/idle": false, "/app/locks/idle": false, "/app/lcoks/a": true, "/app/**/confg": true, "/other": true,
		} {
			o.mentions(line+" --ignore "+pattern, "--ignore "+pattern, want)
		}
		typed := &dialog{answer: "y"}
		if o.expect(0, line+" --ignore /app/idle", typed); !strings.Contains(typed.output.String(), "matches no") {
			t.Errorf("%s: no warning on a terminal", line)
		}
	}
	o.mentions("apply ~/app.yaml /stage --ignore /stage/extar", "matches no", true)
	o.mentions("apply ~/app.yaml /stage --prune --quiet --ignore /app/idle", "matches no", true) // it deletes /stage/extra

	o.must("rm /app/locks/a")
	o.must("export /app ~/part.yaml --ignore /app/locks")
	o.create("/one/app/extra", "")
	o.mentions("apply ~/part.yaml --prune --ignore /app/locks", "--ignore", false)
}

func TestUnmatchedIgnoreDoesNotWalkTheTarget(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	for i := range 20 {
		o.create(fmt.Sprint("/one/app/data/n", i), "")
	}
	o.mentions("apply ~/app.yaml --trace --ignore /app/idle", "/app/data", false)
	o.mentions("apply ~/app.yaml --trace --ignore /**/idle", "/app/data/n", false)
}

func TestPruneStopsAtTheMembersOfAList(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	o.create("/one/stage/state/offset", "42")
	before := o.contents()
	const line = "apply ~/app.yaml /stage --prune --quiet "
	for _, list := range []string{"/stage/extra,/stage/state", "/app/{extra,state}", "/stage/extra,state", "/app/{x,{ex,st}*}", "/stage/extra;/app/state/"} {
		hint := regexp.MustCompile(`several paths: (.*) keeps the znode`).FindStringSubmatch(o.outputOf(64, line+"--ignore "+list))
		if hint == nil {
			t.Fatalf("%s: no hint", list)
		}
		o.must(line + strings.ReplaceAll(hint[1], "'", ""))
		o.holds(before, list)
	}
	o.outputOf(64, line+"--ignore /extra,/state")
	o.mentions(line+"--ignore /stage/x,/stage/y", "its own --ignore", true)
}

func TestUTF16ExportWithNonASCIITextGetsAWarning(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	for city, want := range map[string]bool{"Bern": false, "Zürich": true} {
		o.must("set --create /app " + city)
		text := o.outputOf(0, "export /app")
		o.file("app.yaml", text)
		o.mentions("import ~/app.yaml", "UTF-16", false)
		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			data, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+text)))
			o.file("app.yaml", string(data))
			for _, line := range []string{"import ~/app.yaml", "apply ~/app.yaml", "diff @~/app.yaml /app"} {
				o.mentions(line, "UTF-16", want)
			}
		}
	}
}

func TestCopyToADirectoryCountsUnreadableZnodes(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/secret", "")
	o.must("acl set /app/secret world:anyone:a")
	defer o.must("acl set /app/secret world:anyone")
	if output := o.outputOf(77, "cp /app @~/copy/"); !strings.Contains(output, "lacks 1 znode") {
		t.Error(output)
	}
}
