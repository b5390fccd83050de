package recipelayout

import (
	"encoding/json"
	"net/url"
	"strings"
)

// ShardLockName returns the name of a key's lock.
func ShardLockName(key string) string { return ShardKeyPrefix + url.PathEscape(key) }

// ShardKeyOf returns the key in the result of [ShardLockName].
func ShardKeyOf(lockName string) string {
	escaped := strings.TrimPrefix(lockName, ShardKeyPrefix)
	if key, err := url.PathUnescape(escaped); err == nil {
		return key
	}
	return escaped
}

// ShardMember is the JSON value of a shard member's znode.
type ShardMember struct {
	Keys    string       `json:"keys"` // a digest of the keys, which must be the same for all members
	Failing []FailingKey `json:"failing,omitempty"`
}

// ParseShardMember parses the value of a shard member's znode. It returns the zero value and false for any other data.
func ParseShardMember(data []byte) (m ShardMember, ok bool) {
	if json.Unmarshal(data, &m) != nil || m.Keys == "" {
		return ShardMember{}, false
	}
	return m, true
}

// FailingKey describes a shard key whose command keeps failing or cannot start.
type FailingKey struct {
	Key    string `json:"key"`
	Reason string `json:"reason"`
	// Millis is how long the key had been failing at the znode's mtime. Unlike a timestamp, it does not depend
	// on the member's clock.
	Millis int64 `json:"ms"`
	// CannotStart distinguishes a fault of the host from a command that starts and then fails.
	CannotStart bool `json:"cannot_start,omitempty"`
}
