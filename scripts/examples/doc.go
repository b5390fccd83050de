// Package examples (not for other programs) tests the example shell scripts in this directory, which coordinate
// machines with zooctl. The scripts are meant to be copied and adapted, and each starts with a description. With
// EXAMPLES_CHAOS=SEED, the tests run them under 'zooctl cluster run -n 3 --chaos=SEED'.
//
// It also tests the Kubernetes manifest and the alert rules. Package systemd tests the units.
package examples
