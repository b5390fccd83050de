package fault

import (
	"fmt"
	"math/rand/v2"
	"strconv"
)

// SeedEnvVar is the environment variable that sets the random seed for probabilistic rules.
const SeedEnvVar = "ZOOCTL_FAULT_SEED"

// DefaultSeed returns the seed from the environment, or a random seed that is short enough to type.
func DefaultSeed(getenv func(string) string) (uint64, error) {
	text := getenv(SeedEnvVar)
	if text == "" {
		return rand.Uint64N(1_000_000), nil
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is %q: expected a non-negative integer", SeedEnvVar, text)
	}
	return seed, nil
}
