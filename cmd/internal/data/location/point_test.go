package location

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPointInTimeCanBeATimestampADurationOrAZxid(t *testing.T) {
	now := time.Date(2026, 12, 25, 13, 0, 0, 0, time.FixedZone("CET", 3600))
	for typed, want := range map[string]string{
		"12:00":                       "2026-12-25T11:00:00Z",
		"9:05:30.25":                  "2026-12-25T08:05:30.25Z",
		"23:30":                       "2026-12-24T22:30:00Z",
		"2026-12-20":                  "2026-12-19T23:00:00Z",
		"2026-12-25 12:00":            "2026-12-25T11:00:00Z",
		"2026-12-25 12:00:01,500":     "2026-12-25T11:00:01.5Z", // the timestamp format of ZooKeeper's server log
		"2026-12-25T12:00:00.123Z":    "2026-12-25T12:00:00.123Z",
		"2026-12-25T12:00:00-05:00":   "2026-12-25T17:00:00Z",
		"2026-12-25 12:00:01.500 CET": "2026-12-25T11:00:01.5Z", // the timestamp format of zooctl's messages
		"2026-12-25 12:00:01.500 UTC": "2026-12-25T12:00:01.5Z",
		"90m":                         "2026-12-25T10:30:00Z",
		"2d":                          "2026-12-23T12:00:00Z",
	} {
		p, err := parsePoint(typed, now)
		got := p.Time.UTC().Format(time.RFC3339Nano)
		assert.NoError(t, err, "parsePoint(%q)", typed)
		assert.Equal(t, want, got, "parsePoint(%q)", typed)
		assert.Zero(t, p.Zxid, "parsePoint(%q): Zxid", typed)
	}

	for _, typed := range []string{"0x100000007", "0X100000007", "4294967303"} {
		p, err := parsePoint(typed, now)
		assert.NoError(t, err, "parsePoint, %s", typed)
		assert.Equal(t, int64(0x100000007), p.Zxid, "parsePoint, %s: Zxid", typed)
		assert.Equal(t, time.Time{}, p.Time, "parsePoint, %s: Time", typed)
	}

	// The last two inputs are hexadecimal zxids without 0x, as in log file names. They must not be parsed as durations.
	for _, typed := range []string{"", "0", "0x", "-1", "1.5", "25:00", "noon", "2026-12-25 12:00:01.500 PST", "0xffffffffffffffff", "0001-01-01T00:00Z", "20000002a", "10000001d"} {
		if p, err := parsePoint(typed, now); err == nil {
			t.Errorf("parsePoint(%q) = %v, want an error", typed, p)
		}
	}
}

// To make a failure reproducible, zooctl prints a command line with the current flag values. The flag's Set method must
// therefore accept the output of its String method.
func TestPointInTimeFlagRoundTripsThroughString(t *testing.T) {
	for _, typed := range []string{"12:00", "90m", "0x100000007"} {
		var first, second Point
		err := errors.Join(first.Set(typed), second.Set(first.String()))
		assert.NoError(t, err, "round trip of %q: got %v, want %v", typed, second.Point, first.Point)
		assert.Equal(t, second.Zxid, first.Zxid, "round trip of %q: got %v, want %v: Zxid", typed, second.Point, first.Point)
		assert.True(t, first.Time.Equal(second.Time), "round trip of %q: got %v, want %v", typed, second.Point, first.Point)
	}
}

func TestInvalidTimeErrorListsAcceptedValues(t *testing.T) {
	err := new(At).Set("yesterday")
	require.Error(t, err, "Set(yesterday)")
	assert.Regexp(t, "or before-delete$", err.Error(), "Set(yesterday)")
}
