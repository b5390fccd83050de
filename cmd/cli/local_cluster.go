package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
)

// LocalCluster are the exit codes of commands about local clusters.
func LocalCluster(more ...int) map[string]string {
	return Local(append(more, 65, 66, 69, 73, 75, 77)...)
}

// ClusterError adds the command's name to an error of localcluster.
func (a *App) ClusterError(ctx context.Context, cmd *cobra.Command, name string, err error) error {
	if err == nil {
		return nil
	}
	if err = late(ctx, cmd, err); errors.Is(err, errTimedOut) {
		return err
	}
	if _, ok := errors.AsType[*Failure](err); ok {
		return err
	}
	return &Failure{Op: CommandName(cmd), Path: name, Err: err}
}
