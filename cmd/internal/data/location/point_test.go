package location

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestPointsAreReadAsTyped(t *testing.T) {
	now := time.Date(2026, 12, 25, 13, 0, 0, 0, time.FixedZone("CET", 3600))
	for typed, want := range map[string]string{
		"12:00":                       "2026-12-25T11:00:00Z",
		"9:05:30.25":                  "2026-12-25T08:05:30.25Z",
		"23:30":                       "2026-12-24T22:30:00Z",
		"2026-12-20":                  "2026-12-19T23:00:00Z",
		"2026-12-25 12:00":            "2026-12-25T11:00:00Z",
		"2026-12-25 12:00:01,500":     "2026-12-25T11:00:01.5Z", // as in the server's own log
		"2026-12-25T12:00:00.123Z":    "2026-12-25T12:00:00.123Z",
		"2026-12-25T12:00:00-05:00":   "2026-12-25T17:00:00Z",
		"2026-12-25 12:00:01.500 CET": "2026-12-25T11:00:01.5Z", // as in messages
		"2026-12-25 12:00:01.500 UTC": "2026-12-25T12:00:01.5Z",
		"90m":                         "2026-12-25T10:30:00Z",
		"2d":                          "2026-12-23T12:00:00Z",
	} {
		p, err := parsePoint(typed, now)
		if got := p.Time.UTC().Format(time.RFC3339Nano); err != nil || got != want || p.Zxid != 0 {
			t.Errorf("%s: %s, %v, want %s", typed, got, err, want)
		}
	}
	for _, typed := range []string{"0x100000007", "0X100000007", "4294967303"} {
		if p, err := parsePoint(typed, now); err != nil || p.Zxid != 0x100000007 || !p.Time.IsZero() {
			t.Errorf("%s: %v, %v", typed, p, err)
		}
	}
	// The last ones are zxids as in the names of files, which could pass for a number of days.
	for _, typed := range []string{"", "0", "0x", "-1", "1.5", "25:00", "noon", "2026-12-25 12:00:01.500 PST", "0xffffffffffffffff", "0001-01-01T00:00Z", "20000002a", "10000001d"} {
		if p, err := parsePoint(typed, now); err == nil {
			t.Errorf("%s: %v", typed, p)
		}
	}
}

// The line that repeats a run of --chaos has the values of its flags.
func TestFlagReadsWhatItPrints(t *testing.T) {
	for _, typed := range []string{"12:00", "90m", "0x100000007"} {
		var first, second Point
		err := errors.Join(first.Set(typed), second.Set(first.String()))
		if err != nil || first.Zxid != second.Zxid || !first.Time.Equal(second.Time) {
			t.Errorf("%s: %v, then %v, %v", typed, first.Point, second.Point, err)
		}
	}
}

func TestABadAtNamesBeforeDelete(t *testing.T) {
	if err := new(At).Set("yesterday"); err == nil || !strings.HasSuffix(err.Error(), "or before-delete") {
		t.Error(err)
	}
}
