package historytest

import "slices"

// shrink simplifies a history for as long as it still fails.
func shrink(h history, fails func(history) bool) history {
	try := func(simpler history) bool {
		if simpler.String() == h.String() || !fails(simpler) {
			return false
		}
		h = simpler
		return true
	}

	for before := ""; before != h.String(); {
		before = h.String()
		try(history{follower: h.follower, debounce: h.debounce, steps: h.steps})
		try(history{follower: h.follower, chroot: h.chroot, steps: h.steps})

		for i := len(h.steps) - 1; i >= 0; i-- {
			for _, replacement := range simplifications(h.steps[i]) {
				simpler := h
				simpler.steps = slices.Concat(h.steps[:i], replacement, h.steps[i+1:])
				if try(simpler) {
					break
				}
			}
		}
	}
	return h
}

// simplifications returns what may replace s, beginning with nothing.
func simplifications(s step) [][]step {
	all := [][]step{nil}
	if s.action == "serve" {
		all = append(all, []step{{action: "catch-up"}})
	}

	for i, e := range s.edits {
		with := func(replacement ...edit) []step {
			return []step{{action: "write", edits: slices.Concat(s.edits[:i], replacement, s.edits[i+1:])}}
		}
		if len(s.edits) > 1 {
			all = append(all, with())
		}
		if e.verb == "hidden" || e.verb == "ephemeral" {
			all = append(all, with(edit{"put", e.path, e.value}))
		}
	}
	return all
}
