// Package examples holds shell scripts that coordinate machines with zooctl, to be read,
// copied and changed. Each says at its top what it does. The tests run them; with
// EXAMPLES_CHAOS=SEED they do so on the servers of 'zooctl cluster run -n 3 --chaos=SEED'.
package examples
