package recipelayout

import (
	"crypto/rand"
	"fmt"
)

// NewID returns a random UUID, version 4 of RFC 9562.
func NewID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // it cannot fail
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
