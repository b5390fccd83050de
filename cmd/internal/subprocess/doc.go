// Package subprocess has what commands need to run other programs: who handles signals meanwhile, the options
// and the result of a job, and the processes and lines that work in the background.
package subprocess
