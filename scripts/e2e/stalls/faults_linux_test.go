package stalls

import (
	"fmt"
	"strings"
)

// A fault breaks a host. In the lists of roles, a name also matches the roles that end with it.
type fault struct {
	name           string
	inject, repair func(*host) // repair is nil if only a restart helps

	outlasts string // roles that survive the fault even if work arrives meanwhile; the others must be idle
	stops    string // roles that the fault may stop even if no work arrives
	alerts   string // roles whose work stays undone, so that 'status --older' must fail
	hangs    string // roles whose jobs hang, which zooctl cannot tell from working
}

const allRoles = "shard dispatcher worker queue holder waiter group barrier mirror"

var faults = []fault{
	{name: "job-removed", inject: sh("mv job away"), repair: sh("mv away job"), outlasts: "shard"},
	{name: "job-noexec", inject: sh("chmod -x job"), repair: sh("chmod +x job"), outlasts: "shard"},
	{name: "bin-replaced", inject: sh("mv zooctl away; cp /bin/false zooctl"), repair: sh("mv -f away zooctl"), outlasts: allRoles},
	{name: "bin-removed", inject: sh("rm zooctl"), repair: sh("ln -s ../zooctl ."), outlasts: allRoles},
	{name: "cwd-deleted", inject: sh("rm -r cwd"), alerts: "shard"},
	{name: "tmp-deleted", inject: sh("rm -r tmp"), repair: sh("mkdir tmp"), outlasts: "shard", alerts: "shard"},
	{name: "unwritable", inject: sh("chmod -R u-w cwd tmp"), repair: sh("chmod -R u+w cwd tmp"), outlasts: "shard", alerts: "shard"},
	{name: "nofile", inject: limit("nofile", 3), repair: limit("nofile", 1024), outlasts: "shard"},
	{name: "nproc", inject: limit("nproc", 1), repair: limit("nproc", 1024), outlasts: "shard dispatcher worker queue", stops: "holder waiter group barrier mirror"},
	{
		name: "blocked", outlasts: "shard holder waiter", hangs: "shard",
		inject: func(h *host) { h.stdout.block(); h.stderr.block() },
		repair: func(h *host) { h.stdout.resume(); h.stderr.resume() },
	},
	{name: "closed", inject: func(h *host) { h.stdout.close() }, repair: func(h *host) { h.stdout.open(h) }, outlasts: "shard holder waiter"},
	{
		name: "revoked", outlasts: "dispatcher worker semaphore-waiter", stops: "shard holder queue",
		inject: func(h *host) { h.zooctl("acl", "rm", "-r", h.path, "digest:"+h.name) },
		repair: func(h *host) { h.zooctl("acl", "add", "-r", h.path, grant(h.name)) },
	},
	{
		name: "login", outlasts: "dispatcher worker queue waiter group mirror", stops: "shard holder",
		inject: func(h *host) { h.refusesLogins.Store(true); h.proxy.Sever() },
		repair: func(h *host) { h.refusesLogins.Store(false) },
	},
	{name: "maxbuffer", inject: func(h *host) { // the host has had a small --maxbuffer from the start
		if h.role.isIn("dispatcher worker") { // the dispatcher must copy the payload when the dependency dies
			h.zooctl("pool", "submit", h.path, "bad", "--id", "bad")
			h.zooctl("pool", "submit", h.path, strings.Repeat("x", 100_000), "--after", "bad")
		}
	}},
}

func sh(script string) func(*host) { return func(h *host) { h.sh(script) } }

// limit sets a soft resource limit of the host's processes.
func limit(resource string, n int) func(*host) {
	return func(h *host) {
		for _, pid := range h.processTree() {
			h.sh(fmt.Sprintf("prlimit -p %d --%s=%d: || [ ! -e /proc/%[1]d ]", pid, resource, n))
		}
	}
}
