package coord

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// envSavedLockVars names the environment variable that stores the original values of lockVariables as JSON.
// They are saved by a script's first 'lock hold', and restored when its last lock is released.
const envSavedLockVars = "ZOOCTL_HOLD_OUTER"

// lockVariables are the environment variables that describe a script's latest lock and list all its locks.
var lockVariables = []string{lockenv.PathVariable, lockenv.NodeVariable, lockenv.FenceVariable, envLocks, lockenv.LocksVariable}

// envVars maps environment variable names to values. An empty value means that the variable is unset.
type envVars map[string]string

// envAfterHold returns the environment changes for a script that has acquired a lock. file is the new lock
// file. lock contains the variables that describe the lock, and is extended in place.
func envAfterHold(getenv func(string) string, file string, lock envVars) envVars {
	files := getenv(hold.EnvHold)
	if files == "" {
		outer := envVars{}
		for _, name := range lockVariables {
			outer[name] = getenv(name)
		}
		data, _ := json.Marshal(outer) // marshaling a map of strings cannot fail
		lock[envSavedLockVars] = string(data)
	}
	lock[hold.EnvHold] = strings.TrimPrefix(files+":"+file, ":")
	return lock
}

// envAfterRelease returns the environment changes for a script that has released some locks. files lists its
// remaining lock files, and released the znode paths of the released locks.
func envAfterRelease(getenv func(string) string, files, released []string) envVars {
	env := envVars{hold.EnvHold: strings.Join(files, ":")}
	if len(files) == 0 {
		env[envSavedLockVars] = ""
		outer := savedLockVars(getenv)
		for _, name := range lockVariables {
			env[name] = outer[name]
		}
		return env
	}

	if last, err := hold.Read(files[len(files)-1]); err == nil {
		env[lockenv.PathVariable] = last.Path
		env[lockenv.NodeVariable] = last.Node
		env[lockenv.FenceVariable] = formatFencingToken(last.Fence)
	}
	env[lockenv.LocksVariable] = remainingLockEnv(getenv, files)

	locks := strings.Split(getenv(envLocks), "\n")
	for _, path := range released {
		for i, line := range slices.Backward(locks) {
			if strings.HasSuffix(line, " "+path) {
				locks = slices.Delete(locks, i, i+1)
				break
			}
		}
	}
	env[envLocks] = strings.Join(locks, "\n")
	return env
}

func savedLockVars(getenv func(string) string) envVars {
	outer := envVars{}
	_ = json.Unmarshal([]byte(getenv(envSavedLockVars)), &outer) // if it is unset, there is nothing to restore
	return outer
}

// remainingLockEnv returns the value of lockenv.LocksVariable, reduced to the script's inherited locks and the
// locks in files.
func remainingLockEnv(getenv func(string) string, files []string) string {
	var kept []string
	for _, l := range lockenv.Parse(savedLockVars(getenv)[lockenv.LocksVariable]) {
		kept = append(kept, l.Node)
	}
	for _, file := range files {
		if lock, err := hold.Read(file); err == nil {
			kept = append(kept, lock.Node)
		}
	}
	return lockenv.Filter(getenv(lockenv.LocksVariable), kept)
}

// shellCommand returns the unset and export commands that apply v in a POSIX shell. fish has no unset command, so it
// gets empty values instead. The parent process identifies fish, because fish also passes $SHELL on to sh scripts.
func (v envVars) shellCommand() string {
	export, unset := "", ""
	canUnset := parentName() != "fish"
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if v[name] == "" && canUnset {
			unset += " " + name
		} else {
			export += " " + name + "=" + shellquote.Quote(v[name])
		}
	}

	switch {
	case export == "":
		return "unset" + unset
	case unset == "":
		return "export" + export
	}
	return "unset" + unset + "; export" + export
}
