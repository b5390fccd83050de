package manual

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/scripts/internal/transcript"
)

// TestGuidesWorkTogether follows several guides on one ensemble, with the users, contexts and ACLs that they set up.
// Every command under test comes from the text of a guide.
func TestGuidesWorkTogether(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	r := guideReader{t, transcript.NewSandbox(t)}
	r.play("getting-started", "Connect to your own ensemble")
	r.play("connecting", "Contexts")
	r.play("connecting", "Passwords")
	r.play("connecting", "A context for jobs")
	r.play("acls", "Restrict a team's znodes")

	r.run("add users", `
		for user in mailer monitor; do echo pw >$user.password; echo $user:pw >$user.secret; done
		zooctl set /shop/config db1
		zooctl quota set /shop --znodes 100
		`+r.find("acls", `(?m)^(zooctl acl add .*)`))

	r.checkCronJobAndAlert()
	r.checkBackup()
	r.checkGitWorkflowAcrossPasswordRotation()
	r.expect("world-writable znodes", "zooctl find /shop /locks --acl world:anyone:w", `^$`)
}

func (r guideReader) checkCronJobAndAlert() {
	job, alert := r.cronLine("cron", "0 3"), r.cronLine("cron", "0 6")
	const asMailer, asMonitor = "export ZOOCTL_AUTH=digest:@mailer.secret\n", "export ZOOCTL_AUTH=digest:@monitor.secret\n"
	r.run("create the lock path and a failing report", "zooctl create /locks/report; echo false >report.sh; chmod +x report.sh")

	r.expect("alert before the first run", asMonitor+alert, "no successful run")
	r.expect("failing job", job+" || echo $?", `^1\n$`)
	r.expect("alert after a failure", asMonitor+alert, "no successful run")

	r.run("repair the report", "echo 'echo sent' >report.sh")
	r.expect("job of the second user", asMailer+job, `^sent\n$`)
	r.expect("repeated job", job, `^$`)
	r.expect("alert after a success", asMonitor+alert, `^$`)

	r.expect("alert for an overdue job", asMonitor+strings.Replace(alert, "26h", "1ns", 1), "overdue")
	r.expect("failing job in the next period", "echo false >report.sh\n"+strings.Replace(job, " 12h ", " 1ms ", 1)+" || echo $?", `^1\n$`)
	r.expect("alert after that failure", asMonitor+alert, "failed")
}

func (r guideReader) checkBackup() {
	script := r.find("backup", "(?s)<!-- file: backup.sh -->\n```sh\n(.*?)```")
	r.run("install backup.sh", "mkdir backups; cd backups; printf %s "+shellquote.Quote(script)+" >backup.sh; chmod +x backup.sh")
	r.expect("backup job", r.cronLine("backup", "0 2"), `^$`)
	r.run("restore the backup", "zooctl rm /shop/config; zooctl import backups/shop-*")
	r.expect("restored value", "zooctl get /shop/config", `^db1$`)
}

func (r guideReader) checkGitWorkflowAcrossPasswordRotation() {
	typed := func(start string) string { return r.find("backup", `(?m)^\$ (`+start+` .*)`) }
	inBothTrees := func(start string) string {
		line := strings.Replace(r.find("connecting", "`("+start+" [^`]*)`"), "HASH", "$(cat old.hash)", 1)
		return line + "\n" + strings.Replace(line, "/shop", "/locks", 1)
	}

	r.run("copy the configuration", typed("zooctl cp"))
	r.expect("password hashes in the directory", "grep -r digest: shop || true", `^$`)

	r.run("note the old hash", "zooctl acl get /shop | cut -d : -f 3 >old.hash; echo new >new.password")
	r.run("grant the new password", inBothTrees("zooctl acl add"))
	r.run("replace the password file", "mv team.secret revoked.secret; echo team:new >team.secret")
	r.run("revoke the old password", inBothTrees("zooctl acl rm"))

	r.run("edit the configuration", typed("perl")+"; echo hello >shop/motd")
	r.expect("plan", typed("zooctl plan")+" || echo $?", `(?s)db2.*\n1\n$`)
	r.expect("apply", typed("zooctl apply"), `^created 1, changed 1, deleted 0\n$`)

	r.expect("read with the revoked password", "zooctl --auth digest:@revoked.secret get /shop/config || echo $?", `\n77\n$`)
	r.run("forget the last backup", "zooctl rm /locks/backup.done")
	r.expect("backup job with the new password", r.cronLine("backup", "0 2"), `^$`)
}

// TestDocumentedPermissionsAreSufficient runs each recipe with only the permissions in the table of the ACL guide.
func TestDocumentedPermissionsAreSufficient(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	r := guideReader{t, transcript.NewSandbox(t)}

	for i, c := range []struct{ use, value, commands string }{
		{"Lock,", "", "lock run $P -- true"},
		{"semaphore,", "", "semaphore run $P --permits 1 -- true"},
		{"election,", "", "elect run $P -- true"},
		{"queue,", "", "queue push $P a; zooctl queue work $P --until-empty -- true"},
		{"pool,", "", "pool submit $P a; zooctl pool worker $P --until-empty -- true"},
		{"group,", "", "group join $P a -- true"},
		{"barrier run", "", "barrier run $P -n 1 -- true"},
		{"--once-per", "", "lock run $P --once-per 1d --history 3 --lock-delay 1s -- true"},
		{"barrier enter", "1 -1", "barrier enter $P -n 1"},
		{"--layout", "", "queue push $P a --layout qn; zooctl queue work $P --layout qn --until-empty -- true"},
		{"barrier set", "", "barrier clear $P; zooctl barrier set $P"},
		{"barrier clear", "", "barrier clear $P"},
		{"latch hit", "1", "latch hit $P"},
		{"counter", "", "counter add $P 1"},
		{"status", "", "status $P; zooctl mirror $P mirrored --once"},
	} {
		row := r.find("acls", `(?m)^\| [^|\n]*`+c.use+`[^|\n]*\|(.*\|.*)\|$`)
		onPath, onParent, _ := strings.Cut(strings.NewReplacer("`", "", " ", "").Replace(row), "|")
		parentACL := "auth::cdrwa"
		if onParent != "" {
			parentACL += ",digest:user:@pw:" + onParent
		}

		script := fmt.Sprintf(`umask 077; echo pw >pw; echo admin:pw >admin; echo user:pw >user; P=/%d/path
			zooctl --auth digest:@admin create /%[1]d --acl %s
			zooctl --auth digest:@admin create $P '%s' --acl auth::cdrwa,digest:user:@pw:%s
			export ZOOCTL_AUTH=digest:@user
			zooctl %s`, i, parentACL, c.value, onPath, c.commands)
		require.NoError(t, r.sandbox.Run(script), "use the recipe with the documented permissions")
	}
}

// guideReader runs parts of the guides in a sandbox.
type guideReader struct {
	t       *testing.T
	sandbox *transcript.Sandbox
}

// find returns the first group of the pattern's first match in a guide.
func (r guideReader) find(guide, pattern string) string {
	r.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(readFile(r.t, "../../../docs/guides/"+guide+".md"))
	require.NotNil(r.t, match, "text in %s.md that matches %q", guide, pattern)
	return match[1]
}

// play types the transcripts below a heading, and compares their output.
func (r guideReader) play(guide, heading string) {
	r.t.Helper()
	differences, err := r.sandbox.Play(r.find(guide, "(?s)\n## "+heading+"\n(.*?)\n## "))
	require.NoError(r.t, err, "follow %q in %s.md", heading, guide)
	require.Empty(r.t, differences, "differences from %q in %s.md", heading, guide)
}

// cronLine returns a script that runs the daily entry with the given minute and hour from a guide's crontab.
func (r guideReader) cronLine(guide, schedule string) string {
	r.t.Helper()
	line := strings.NewReplacer(" /opt/", " ./", " /backups", " backups").Replace(r.find(guide, "(?m)^"+schedule+` \* \* \* (.*)`))
	return r.find(guide, `(?m)^(ZOOCTL_CONTEXT=.*)`) + " sh -c " + shellquote.Quote(line)
}

// run runs a script in the context for jobs, and returns its stdout and stderr.
func (r guideReader) run(step, script string) string {
	r.t.Helper()
	err := r.sandbox.Run("umask 077; export ZOOCTL_CONTEXT=jobs; exec >output 2>&1\n" + script)
	output := readFile(r.t, r.sandbox.Home+"/output")
	require.NoError(r.t, err, "%s; output:\n%s", step, output)
	return output
}

func (r guideReader) expect(step, script, pattern string) {
	r.t.Helper()
	require.Regexp(r.t, pattern, r.run(step, script), "%s: output of %s", step, script)
}
