package spec

import "testing"

func TestSizes(t *testing.T) {
	for text, want := range map[string]int64{"-1": -1, "0": 0, "0x10": 16, "64k": 64 << 10, "50M": 50 << 20, "8G": 8 << 30} {
		var got int64
		if err := Size(&got, 7).Set(text); err != nil || got != want {
			t.Errorf("%s is %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "k", "-1k", "1.5k", "64x", "99999999999G"} {
		if err := Size(new(int), 0).Set(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
