package cli

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/spec"
)

const diskPrefix = "disk:"

// DiskSide splits disk:DIR[:/PATH]. It reports false for any other argument, also if a context, a host or a
// local file has that name.
func (a *App) DiskSide(arg string) (dir, path string, ok bool) {
	rest, ok := strings.CutPrefix(arg, diskPrefix)
	if m := otherEnsemble().FindStringSubmatch(arg); !ok || (m != nil && !strings.HasSuffix(m[1], ":")) {
		return "", "", false
	}
	if _, err := os.Lstat(arg); err == nil || (strings.HasPrefix(rest, "/") && a.mayBeContext("disk")) {
		return "", "", false
	}
	volume := filepath.VolumeName(rest)
	dir, path, _ = strings.Cut(rest[len(volume):], ":/")
	return a.DataDirectory(cmp.Or(volume+dir, ".")), "/" + strings.TrimSuffix(path, "/"), true
}

// diskHint explains a missing znode whose path was probably meant as a data directory.
func diskHint(path string) string {
	if !strings.Contains(path, "/"+diskPrefix) {
		return ""
	}
	return "this command reads an ensemble: 'zooctl demo --seed disk:DIR' starts one from a data directory, and 'zooctl cp disk:DIR @FILE' exports it"
}

// DataDirectory applies LocalPath to DIR, or to both of DATADIR,DATALOGDIR.
func (a *App) DataDirectory(name string) string {
	if data, logs, two := strings.Cut(name, ","); two {
		return a.LocalPath(data) + "," + a.LocalPath(logs)
	}
	return a.LocalPath(name)
}

// mayBeContext is also true if the file of contexts is unreadable, so that the user learns of that.
func (a *App) mayBeContext(name string) bool {
	_, err := a.Dirs().Context(name)
	return !errors.Is(err, config.ErrNoContext)
}

// completesDisk reports whether word is the start of a data directory, for a command that reads one.
func (a *App) completesDisk(cmd *cobra.Command, kind spec.Kind, word string) bool {
	if kind == spec.Word || kind.IsZnode() || cmd.Flags().Lookup("at") == nil {
		return false
	}
	_, _, ok := a.DiskSide(word)
	return ok
}

// completeDisk offers local files after "disk:". It offers no znodes: that would take a replay for each key.
func (a *App) completeDisk(word string) ([]string, cobra.ShellCompDirective) {
	start := len(diskPrefix)
	if comma := strings.LastIndexByte(word, ','); comma >= 0 {
		start = comma + 1
	}
	folder, stem := filepath.Split(word[start:])
	local := cmp.Or(a.LocalPath(folder), ".")
	entries, _ := os.ReadDir(local) // there is nothing to offer then
	var names []string
	for _, e := range entries {
		name := e.Name()
		hidden := stem == "" && name[0] == '.'
		if hidden || !strings.HasPrefix(name, stem) || strings.ContainsFunc(name, unicode.IsControl) {
			continue
		}
		if info, err := os.Stat(filepath.Join(local, name)); err == nil && info.IsDir() {
			name += "/"
		}
		names = append(names, word[:start]+folder+name)
	}
	return names, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
}
