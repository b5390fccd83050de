package find

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// ACL selects znodes whose ACL grants at least the permissions in entry, such as "world:anyone:w". A digest
// entry without a hash matches that user with any password.
func (f *Filter) ACL(entry string) error {
	wanted, err := ops.ParseACL(entry)
	if err == nil {
		f.requiredACL = append(f.requiredACL, wanted)
	}
	return err
}

// aclBatchSize is how many znodes have their ACLs read together.
const aclBatchSize = 1000

// filterByACL filters visits by the ACL conditions.
func (f *Filter) filterByACL(ctx context.Context, conn *ops.Conn, visits iter.Seq2[ops.Visit, error], failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		var batch []ops.Visit
		flush := func() bool {
			paths := make([]string, len(batch))
			for i, v := range batch {
				paths[i] = v.Path
			}
			acls, err := conn.ACLs(ctx, paths)
			if err != nil {
				yield(ops.Visit{}, err)
				return false
			}

			for i, a := range acls {
				if a.Err != nil && !errors.Is(a.Err, ops.ErrNoNode) {
					*failures = append(*failures, &ops.Error{Op: "acl get", Path: paths[i], Err: a.Err})
				}
				if f.matchesACL(batch[i], a.ACL, a.Err) && !yield(batch[i], nil) {
					return false
				}
			}

			batch = batch[:0]
			return true
		}

		for v, err := range visits {
			if err != nil {
				yield(v, err)
				return
			}
			batch = append(batch, v)
			if len(batch) == aclBatchSize && !flush() {
				return
			}
		}
		flush()
	}
}

// matchesACL checks the ACL conditions for a znode. An unreadable ACL never matches.
func (f *Filter) matchesACL(v ops.Visit, acl []wire.ACL, readErr error) bool {
	grantsWanted := func(f *Filter) bool {
		return !slices.ContainsFunc(f.requiredACL, func(e wire.ACL) bool { return !grants(acl, e) })
	}
	return readErr == nil && grantsWanted(f) && !slices.ContainsFunc(f.excluded, func(other *Filter) bool {
		return grantsWanted(other) && other.matchesWithoutACL(v.Path, &v.Stat, v.Err)
	})
}

// grants reports whether an ACL gives an identity all the permissions of wanted.
func grants(acl []wire.ACL, wanted wire.ACL) bool {
	var perms wire.Perm
	for _, e := range acl {
		ofUser := e.Scheme == "digest" && strings.HasPrefix(e.ID, wanted.ID+":")
		if e.Scheme == wanted.Scheme && (e.ID == wanted.ID || ofUser) {
			perms |= e.Perms
		}
	}
	return perms&wanted.Perms == wanted.Perms
}
