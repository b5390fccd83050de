package localcluster

import (
	"os/exec"
	"path/filepath"
)

var AwaitCommit = awaitCommit

// ApacheServer returns a server of Apache ZooKeeper with a configuration, and with
// options of Java, whose log settings are in the folder of the configuration.
func ApacheServer(cfg string, flags ...string) (*exec.Cmd, error) {
	dir := filepath.Dir(cfg)
	if err := (apacheEngine{}).prepare(nodeConfig{dir: dir, clientAddr: "127.0.0.1:1"}); err != nil {
		return nil, err
	}
	cmd, _, err := apacheEngine{}.command(nodeConfig{dir: dir}, nil)
	if err != nil {
		return nil, err
	}
	last := len(cmd.Args) - 2 // the class and the configuration
	cmd.Args = append(append(append([]string{}, cmd.Args[:last]...), flags...), cmd.Args[last], cfg)
	return cmd, nil
}
