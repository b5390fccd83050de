package watch

// WaitOn is like Wait, but uses a Watcher that is already open.
var WaitOn = waitOn
