//go:build linux || darwin

package safeguards_test

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestUndoAndRedoRestoreTheACLOfAnEphemeralZnode(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/config", "1")
	must.Get(o.other.Create(t.Context(), "/one/app/alive", nil, ops.CreateOptions{Ephemeral: true}))(t)
	before := o.snapshot()

	o.mustRun("acl set -r /app world:anyone:a") // leaves only the admin permission, so the znodes become unreadable
	o.mustRun("undo")
	o.requireTree(before, "undo")

	o.mustRun("undo 2")
	o.expectExit(77, "get /app/alive", &dialog{})
	o.mustRun("undo 3")
	o.requireTree(before, "the second undo")
}

// The ACL of one copied znode forbids deleting that znode's children.
func TestUndoDeletesCopiedSubtreeDespiteRestrictiveACL(t *testing.T) {
	t.Parallel()

	o := newOperator(t, clustertest.Start(t, 1))
	defer o.mustRun("acl set -r / world:anyone")
	o.create("/one/app/closed/x", "1")
	o.mustRun("acl set /app/closed world:anyone:cra")
	o.checkMentions("rm -r /app --dry-run", "permission d (delete) on /app/closed", true)

	before := o.snapshot()
	o.mustRun("cp /app /copy")
	o.mustRun("undo")
	o.requireTree(before, "undo")

	o.mustRun("acl set /app/closed world:anyone:dra")
	o.mustRun("mv /app/closed/x /moved")
	o.checkMentions("undo --dry-run", "permission c (create) on /app/closed", true)
}

func TestExportAndImportPreserveACLWithIPSubnet(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/db/host", "db1")
	o.mustRun("acl set -r /app ip:127.0.0.0/8:cdrwa world:anyone:")
	o.mustRun("export /app ~/app.yaml")
	o.mustRun("import ~/app.yaml /copy")
	o.mustRun("diff /app /copy")
}

func TestExportAndImportPreserveACLWithIPv6Address(t *testing.T) {
	testkind.Embedded(t, "not every version of Apache ZooKeeper accepts IPv6 addresses in ACLs")
	t.Parallel()

	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app", "")
	o.mustRun("acl set /app world:anyone ip:::1:a")

	o.mustRun("export /app ~/app.yaml")
	o.mustRun("import ~/app.yaml /copy")
	o.checkMentions("acl get /copy", "ip:::1:a\n", true)
}

func TestQuietFlagDoesNotHideWarningAboutLosingAdminPermission(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app", "")
	o.checkMentions("acl set /app world:anyone:r --quiet", "loses the permission a", true)
}

// On a terminal, an --ignore pattern that matches no znode causes a warning. Without a terminal, zooctl warns only if
// the pattern looks mistyped or the command deletes znodes.
func TestMistypedIgnorePatternCausesWarning(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))

	for _, line := range []string{"export /app ~/idle.yaml", "apply ~/app.yaml /stage", "apply ~/app.yaml --prune", "cp /app /copy --overwrite"} {
		for pattern, want := range map[string]bool{
			"/app/idle": false, "/**/idle": false, "/app/locks/idle": false, "/app/lcoks/a": true, "/app/**/confg": true, "/other": true,
		} {
			o.checkMentions(line+" --ignore "+pattern, "--ignore "+pattern, want)
		}

		typed := &dialog{answer: "y"}
		o.expectExit(0, line+" --ignore /app/idle", typed)
		assert.Contains(t, typed.output.String(), "matches no", "output of %q on a terminal", line)
	}

	o.checkMentions("apply ~/app.yaml /stage --ignore /stage/extar", "matches no", true)
	o.checkMentions("apply ~/app.yaml /stage --prune --quiet --ignore /app/idle", "matches no", true) // this run deletes /stage/extra

	o.mustRun("rm /app/locks/a")
	o.mustRun("export /app ~/part.yaml --ignore /app/locks")
	o.create("/one/app/extra", "")
	o.checkMentions("apply ~/part.yaml --prune --ignore /app/locks", "--ignore", false)
}

// If an --ignore pattern matches nothing, "zooctl apply" must not search the whole subtree for a match.
func TestApplyCommandDoesNotScanUnrelatedZnodes(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	for i := range 20 {
		o.create(fmt.Sprint("/one/app/data/n", i), "")
	}
	o.checkMentions("apply ~/app.yaml --trace --ignore /app/idle", "/app/data", false)
	o.checkMentions("apply ~/app.yaml --trace --ignore /**/idle", "/app/data/n", false)
}

// "--ignore /a,/b" matches neither path, so "apply --prune" would delete znodes that the user meant to keep.
func TestIgnoreFlagRejectsSeveralPathsInOneValue(t *testing.T) {
	t.Parallel()

	o := selectorFixture(t, clustertest.Start(t, 1))
	o.create("/one/stage/state/offset", "42")
	before := o.snapshot()

	const line = "apply ~/app.yaml /stage --prune --quiet "
	for _, list := range []string{"/stage/extra,/stage/state", "/app/{extra,state}", "/stage/extra,state", "/app/{x,{ex,st}*}", "/stage/extra;/app/state/"} {
		out := o.outputOf(64, line+"--ignore "+list)
		hint := regexp.MustCompile(`several paths: (.*) keeps the znode`).FindStringSubmatch(out)
		require.NotNil(t, hint, "--ignore %s should print a hint with separate flags:\n%s", list, out)
		o.mustRun(line + strings.ReplaceAll(hint[1], "'", ""))
		o.requireTree(before, list)
	}

	o.outputOf(64, line+"--ignore /extra,/state")
	o.checkMentions(line+"--ignore /stage/x,/stage/y", "its own --ignore", true)
}

func TestImportWarnsIfFileIsUTF16AndContainsNonASCIIText(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))

	for city, want := range map[string]bool{"Bern": false, "Zürich": true} {
		o.mustRun("set --create /app " + city)
		text := o.outputOf(0, "export /app")
		o.writeFile("app.yaml", text)
		o.checkMentions("import ~/app.yaml", "UTF-16", false)

		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			data, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+text)))
			o.writeFile("app.yaml", string(data))
			for _, line := range []string{"import ~/app.yaml", "apply ~/app.yaml", "diff @~/app.yaml /app"} {
				o.checkMentions(line, "UTF-16", want)
			}
		}
	}
}

func TestCopyToLocalDirectoryReportsHowManyZnodesItCouldNotRead(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/secret", "")
	o.mustRun("acl set /app/secret world:anyone:a")
	defer o.mustRun("acl set /app/secret world:anyone")
	assert.Contains(t, o.outputOf(77, "cp /app @~/copy/"), "lacks 1 znode", "output of cp")
}
