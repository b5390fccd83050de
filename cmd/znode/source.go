package znode

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/mirror"
)

// lineSource returns the servers and the chroot of the line, as a file that outlasts it records them.
func lineSource(ctx context.Context, a *cli.App) (string, error) {
	t, err := a.Target(ctx)
	if err != nil {
		return "", err
	}
	return target.BehindProxy(a.Shell.Getenv, t.String()), nil // the file outlives the ports of a proxy
}

// warnOfOtherSource reports whether a file has come from another tree than source, and tells the user so.
func warnOfOtherSource(a *cli.App, file, recorded, source string) bool {
	if mayBeSameTree(recorded, source) {
		return false
	}
	a.Warn(fmt.Sprintf("%s was written from %s, and this line reads %s: check the servers and the chroot", file, recorded, source))
	return true
}

// warnOfReplacedFolder tells the user if a copy is to replace a folder that has come from another tree. It returns the
// source of the copy if that replaces a folder, or else "".
func warnOfReplacedFolder(a *cli.App, from, to location.Side, overwrite bool) (source string, err error) {
	if !overwrite || !from.Znode || !to.Local() {
		return "", nil
	}
	earlier, unreadable := folder.Open(to.Path)
	if unreadable != nil { // no folder, or one that the copy repairs
		return "", nil
	}
	defer earlier.Close()
	g, err := from.Ensemble.Gate()
	if err != nil {
		return "", err
	}
	source = g.Ensemble.Servers
	_, chroot, _ := ops.ParseServers(source) // the target has parsed them
	if recorded := mirror.SourceOf(from.Path, to.Path); recorded != "" {
		warnOfOtherSource(a, to.Path, recorded, source)
	} else if was := earlier.Chroot(); was != strings.TrimSuffix(chroot, "/") && earlier.Origin() == from.Path {
		a.Warn(fmt.Sprintf("%s records the chroot %s, and this line reads %s: check the chroot", to.Path, cmp.Or(was, "none"), source))
	}
	return source, nil
}

// mayBeSameTree reports whether two sources have the same chroot and a server in common: members come and go. A file
// of an older program records none, which fits every source.
func mayBeSameTree(a, b string) bool {
	serversA, chrootA, errA := ops.ParseServers(a)
	serversB, chrootB, errB := ops.ParseServers(b)
	if errA != nil || errB != nil {
		return true
	}
	return chrootA == chrootB && slices.ContainsFunc(serversA, func(server string) bool {
		return slices.ContainsFunc(serversB, func(other string) bool { return strings.EqualFold(server, other) })
	})
}
