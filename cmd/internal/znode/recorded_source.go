package znode

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/ops"
)

// sourceConnString returns the command's connection string in the form recorded in mirrors and state files.
func sourceConnString(ctx context.Context, a *cli.App) (string, error) {
	t, err := a.Sessions.Target(ctx)
	if err != nil {
		return "", err
	}

	// Record the real servers, since a proxy's ports are temporary.
	return target.BehindProxy(a.Shell.Getenv, t.String()), nil
}

// warnOfOtherSource compares the connection string recorded in file with the current one, source. It warns
// and returns true if they refer to different ensembles or chroots.
func warnOfOtherSource(a *cli.App, file, recorded, source string) bool {
	if mayBeSameTree(recorded, source) {
		return false
	}
	a.IO.Warn(fmt.Sprintf("warning: '%s' holds data from %s, but this command connects to %s; check the servers and the chroot", file, recorded, source))
	return true
}

// warnOfReplacedDirectory warns if a copy will overwrite an export directory from a different ensemble or
// chroot. If the copy overwrites a directory, it returns the source's connection string; otherwise it returns
// "".
func warnOfReplacedDirectory(a *cli.App, from, to location.Location, overwrite bool) (source string, err error) {
	if !overwrite || !from.Znode || !to.IsLocal() {
		return "", nil
	}

	earlier, unreadable := folder.Open(to.Path)
	if unreadable != nil { // not a directory, or a damaged export that the copy will repair
		return "", nil
	}
	defer earlier.Close()

	g, err := from.Ensemble.Gate()
	if err != nil {
		return "", err
	}
	source = g.Ensemble.Servers
	_, chroot, _ := ops.ParseServers(source) // already validated by package target

	if recorded := mirror.SourceOf(from.Path, to.Path); recorded != "" {
		warnOfOtherSource(a, to.Path, recorded, source)
	} else if was := earlier.Chroot(); was != strings.TrimSuffix(chroot, "/") && earlier.Origin() == from.Path {
		a.IO.Warn(fmt.Sprintf("%s records the chroot %s, but this command reads %s: check the chroot", to.Path, cmp.Or(was, "none"), source))
	}
	return source, nil
}

// mayBeSameTree reports whether two connection strings have the same chroot and share a server. One server
// suffices because membership changes. A stored file may record no source, which matches any source.
func mayBeSameTree(a, b string) bool {
	serversA, chrootA, errA := ops.ParseServers(a)
	serversB, chrootB, errB := ops.ParseServers(b)
	if errA != nil || errB != nil {
		return true
	}
	return chrootA == chrootB && haveCommonServer(serversA, serversB)
}

// requireRecordedChroot fails if source lacks the chroot of the recorded connection string. The same paths would then
// be those of other applications. kind says what holds the record.
func requireRecordedChroot(recorded, source, kind string) error {
	chroot := missingChroot(recorded, source)
	if chroot == "" {
		return nil
	}

	return &cli.UsageError{
		Reason: "the " + kind + " was written under the chroot " + chroot + ", but this connection has no chroot",
		Hint:   "add " + chroot + " to the connection string; to use the servers without it, use a new " + kind,
	}
}

// missingChroot returns the chroot of the recorded connection string if source shares a server with it, but has no
// chroot. Otherwise it returns "".
func missingChroot(recorded, source string) string {
	// An invalid or empty string has no servers.
	recordedServers, recordedChroot, _ := ops.ParseServers(recorded)
	servers, chroot, _ := ops.ParseServers(source)
	if chroot != "" || !haveCommonServer(recordedServers, servers) {
		return ""
	}
	return recordedChroot
}

func haveCommonServer(a, b []string) bool {
	return slices.ContainsFunc(a, func(server string) bool {
		return slices.ContainsFunc(b, func(other string) bool { return strings.EqualFold(server, other) })
	})
}
