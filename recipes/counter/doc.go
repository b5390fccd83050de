// Package counter implements a shared integer counter stored in a znode. Most programs need only [New] and
// [Counter.Add], or [Next], which generates unique, increasing numbers.
//
// Updates use compare-and-set, so a change is applied to the value that it was computed from, or not at all.
// A change with an unknown outcome is never applied twice, and overflow is an error.
//
// The caller specifies the [Format], and data in any other format is an error. The format is never guessed,
// because the text "1234" has the same length as an int32.
package counter
