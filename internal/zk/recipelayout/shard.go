package recipelayout

// ShardMember is the JSON value of a shard member's znode.
type ShardMember struct {
	Keys    string       `json:"keys"` // a digest of the keys, which must be the same for all members
	Failing []FailingKey `json:"failing,omitempty"`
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
