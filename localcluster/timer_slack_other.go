//go:build !linux

package localcluster

import "time"

// setTimerSlack does nothing, because only Linux has this setting.
func setTimerSlack(time.Duration) {}
