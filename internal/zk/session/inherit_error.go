package session

// InheritError reports that a new znode cannot get the ACL of its parent or recipe, so nothing was created.
type InheritError struct {
	Path   string // the znode that has the ACL
	Reason string // completes "the ACL of Path"
	Err    error
}

func (e *InheritError) Error() string { return "the ACL of " + e.Path + " " + e.Reason }
func (e *InheritError) Unwrap() error { return e.Err }
