// Package backoff has the pauses of package await for the loop of sessions.
package backoff

import "github.com/zooctl/zooctl/internal/await"

// Pauses is [await.Backoff].
type Pauses = await.Backoff
