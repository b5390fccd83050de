package watch

import "testing"

func TestAPatternMatchesTheZnodeOfItsOwnName(t *testing.T) {
	for _, name := range []string{"/s/[::1]:8080", "/job[1]", `/a\b/c`} {
		p := newPatternState(name)
		if p.describeUnmet(false) == "" {
			t.Errorf("%s: the wait ends before the znode exists", name)
		}
		p.update(name, &Znode{Path: name}, nil)
		if missing := p.describeUnmet(false); missing != "" {
			t.Errorf("%s exists, but: %s", name, missing)
		}
	}
}
