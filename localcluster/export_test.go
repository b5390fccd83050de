package localcluster

import (
	"os/exec"
	"path/filepath"
)

var (
	AwaitCommit = awaitCommit
	PeerTick    = &peerTick
)

// ApacheServer returns a command that runs Apache ZooKeeper with the configuration file cfg and the given JVM flags. It
// writes the logging settings to the directory of cfg.
func ApacheServer(cfg string, flags ...string) (*exec.Cmd, error) {
	dir := filepath.Dir(cfg)
	if err := (apacheEngine{}).prepare(nodeConfig{dir: dir, clientAddr: "127.0.0.1:1"}); err != nil {
		return nil, err
	}
	cmd, _, err := apacheEngine{}.command(nodeConfig{dir: dir}, nil)
	if err != nil {
		return nil, err
	}
	last := len(cmd.Args) - 2 // the last two arguments are the main class and the configuration file
	cmd.Args = append(append(append([]string{}, cmd.Args[:last]...), flags...), cmd.Args[last], cfg)
	return cmd, nil
}
