package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
)

// ClusterError adds the command's name to an error of localcluster.
func ClusterError(ctx context.Context, cmd *cobra.Command, name string, err error) error {
	if err == nil {
		return nil
	}
	if err = explainInterruption(ctx, cmd, err); errors.Is(err, failure.ErrTimedOut) {
		return err
	}
	if _, ok := errors.AsType[*Failure](err); ok {
		return err
	}
	return &Failure{Op: CommandName(cmd), Path: name, Err: err}
}
