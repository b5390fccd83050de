// Package historytest runs random histories of transactions and faults against the followers of znodes: watches,
// mirrors, waits, groups and values. Whenever a follower is idle, it must agree with a model of the servers' tree.
//
// A follower runs unchanged in a [testing/synctest] bubble, where time is simulated and the test is the network. The
// test carries each request to a real server itself, one at a time. A history can therefore put a write between any two
// requests, and its result does not depend on the machine's load.
//
// # Histories
//
// A history is one line of text, with a semicolon between its parts. The first part names the follower, and may add
// chroot=parent, chroot=root, debounce=pause or debounce=settle. The other parts are steps:
//
//	mirror chroot=parent; put /t/a/b 1; catch-up; rm /t/a, put /t/a/b 0; serve 1; cut
//
// Every step is valid in every state, so the shrinker can leave out any of them. A transaction consists of edits,
// with a comma between them:
//
//	put PATH VALUE        set the value, or create the znode and its parents
//	ephemeral PATH VALUE  like put, but a new znode is ephemeral
//	hidden PATH VALUE     like put, but a new znode is unreadable
//	rm PATH               delete the subtree
//	renew PATH            delete the subtree, and create it again
//	restore PATH          create the deleted and lost znodes of the subtree again
//
// The other steps are:
//
//	hide PATH, reveal PATH  make the znode unreadable or readable
//	end-owner               close the session that owns the ephemeral znodes
//	lose                    replace the server with an empty one that has lower zxids
//	serve N                 deliver the events, and answer N requests
//	catch-up                serve until the follower is idle, and compare it with the model
//	sleep N                 serve for N seconds
//	cut, expire             close the follower's connection or session
//	down                    cut, and refuse connections until the next catch-up
//	stop                    stop the follower; serve and catch-up start it again
//	crash                   make a mirror exit in the middle of its next batch
//	foreign PATH            write a file into a mirror's directory
//
// At the end, all znodes become readable and the follower catches up.
//
// # Rules and excuses
//
// A follower's rules come from its documentation, and use only the model and what the follower has reported. The
// effects that a rule tolerates are the predicates in excuses_test.go.
//
// To add a follower, implement the interface in follower_test.go and add a line to the table in that file. That changes
// the history of every seed, so keep a history that matters in testdata.
package historytest
