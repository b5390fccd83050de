package recipelayout

import "uuid"

// NewID returns a random UUID, version 4 of RFC 9562.
func NewID() string { return uuid.NewV4().String() }
