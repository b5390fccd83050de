package testport

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPackageDetectsThatItRunsInsideZooctlGoModule(t *testing.T) {
	assert.True(t, inOwnModule(), "inOwnModule() in a test of zooctl")
}
