package backup

import "iter"

// Progress is called periodically with the number of znodes that are done in one phase of the work. phase is a
// past participle, such as "written". A Progress may be nil.
type Progress func(phase string, done int)

func (p Progress) report(phase string, done int) {
	if p != nil {
		p(phase, done)
	}
}

// withProgress wraps seq and reports progress as it is consumed.
func withProgress[T any](seq iter.Seq2[T, error], p Progress, phase string) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		done := 0
		for v, err := range seq {
			if !yield(v, err) {
				return
			}
			done++
			if done%maxBatchNodes == 0 {
				p.report(phase, done)
			}
		}
	}
}

// deleteProgress adapts a Progress to [ops.Progress].
type deleteProgress Progress

func (d deleteProgress) Set(done int) { Progress(d).report("deleted", done) }
