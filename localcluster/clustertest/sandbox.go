package clustertest

import (
	"context"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// Sandbox starts an embedded server and opens a session on it. It is meant for Example functions, which have
// no testing.T, and it panics on failure. stop closes the session and removes the server. TestMain must call
// [Main].
func Sandbox() (conn *ops.Conn, stop func()) {
	ctx := context.Background()
	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1})
	if err == nil {
		conn, err = ops.Dial(ctx, ops.Config{Servers: status.Servers, ConnectTimeout: testwait.Timeout})
	}
	if err != nil {
		panic(err)
	}

	return conn, func() {
		_ = conn.Close()
		_ = cluster.Down(ctx, false) // on failure, the cluster is still removed when this process exits
	}
}
