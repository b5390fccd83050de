package wire

// CreateRequest is the body of create, create2 and createContainer. See also [CreateTTLRequest].
type CreateRequest struct {
	Path  string
	Data  []byte // nil is encoded as null, which differs from empty data
	ACL   []ACL
	Flags int32
}

// Decode reads the record. Data aliases the frame.
func (r *CreateRequest) Decode(d *Decoder) {
	r.Path = d.String()
	r.Data = d.Bytes()
	r.ACL = decodeACLs(d)
	r.Flags = d.Int32()
}

// Append encodes the record.
func (r *CreateRequest) Append(b []byte) []byte {
	return AppendInt32(AppendACLs(AppendBytes(AppendString(b, r.Path), r.Data), r.ACL), r.Flags)
}

// DeleteRequest deletes a znode if its version matches. Version -1 matches any version.
type DeleteRequest struct {
	Path    string
	Version int32
}

// CheckRequest succeeds if the znode exists and its version matches. Version -1 matches any version. It is
// valid only inside a multi.
type CheckRequest = DeleteRequest

// Decode reads the record.
func (r *DeleteRequest) Decode(d *Decoder) { r.Path, r.Version = d.String(), d.Int32() }

// Append encodes the record.
func (r *DeleteRequest) Append(b []byte) []byte {
	return AppendInt32(AppendString(b, r.Path), r.Version)
}

// SetDataRequest replaces a znode's data if its version matches. Version -1 matches any version.
type SetDataRequest struct {
	Path    string
	Data    []byte // nil is encoded as null, which differs from empty data
	Version int32
}

// Decode reads the record. Data aliases the frame.
func (r *SetDataRequest) Decode(d *Decoder) {
	r.Path = d.String()
	r.Data = d.Bytes()
	r.Version = d.Int32()
}

// Append encodes the record.
func (r *SetDataRequest) Append(b []byte) []byte {
	return AppendInt32(AppendBytes(AppendString(b, r.Path), r.Data), r.Version)
}

// PathWatchRequest is the body of exists, getData, getChildren and getChildren2, which read a znode and
// optionally set a watch.
type PathWatchRequest struct {
	Path  string
	Watch bool
}

// Decode reads the record.
func (r *PathWatchRequest) Decode(d *Decoder) { r.Path, r.Watch = d.String(), d.Bool() }

// Append encodes the record.
func (r *PathWatchRequest) Append(b []byte) []byte {
	return AppendBool(AppendString(b, r.Path), r.Watch)
}

// PathRequest is the body of sync, getACL, getEphemerals and getAllChildrenNumber. It is also the reply to
// sync.
type PathRequest struct{ Path string }

// Decode reads the record.
func (r *PathRequest) Decode(d *Decoder) { r.Path = d.String() }

// Append encodes the record.
func (r *PathRequest) Append(b []byte) []byte { return AppendString(b, r.Path) }

// CreateTTLRequest creates a znode that the servers may delete once it is childless and has not been modified
// for TTL milliseconds.
type CreateTTLRequest struct {
	CreateRequest

	TTL int64 // milliseconds
}

// Decode reads the record. Data aliases the frame.
func (r *CreateTTLRequest) Decode(d *Decoder) {
	r.CreateRequest.Decode(d)
	r.TTL = d.Int64()
}

// Append encodes the record.
func (r *CreateTTLRequest) Append(b []byte) []byte {
	return AppendInt64(r.CreateRequest.Append(b), r.TTL)
}

// SetACLRequest replaces a znode's ACL if its aversion matches. Version -1 matches any version. The reply is
// a Stat.
type SetACLRequest struct {
	Path    string
	ACL     []ACL
	Version int32
}

// Decode reads the record.
func (r *SetACLRequest) Decode(d *Decoder) {
	r.Path = d.String()
	r.ACL = decodeACLs(d)
	r.Version = d.Int32()
}

// Append encodes the record.
func (r *SetACLRequest) Append(b []byte) []byte {
	return AppendInt32(AppendACLs(AppendString(b, r.Path), r.ACL), r.Version)
}

// ReconfigRequest changes the ensemble's membership, either incrementally (Joining and Leaving) or completely
// (NewMembers). Empty strings are encoded as null. The reply is a GetDataResponse with the new configuration.
type ReconfigRequest struct {
	Joining    string // server specifications, separated by commas
	Leaving    string // server ids, separated by commas
	NewMembers string // server specifications, separated by commas
	Config     int64  // expected configuration version, or -1 for any
}

// Decode reads the record.
func (r *ReconfigRequest) Decode(d *Decoder) {
	r.Joining = d.String()
	r.Leaving = d.String()
	r.NewMembers = d.String()
	r.Config = d.Int64()
}

// Append encodes the record.
func (r *ReconfigRequest) Append(b []byte) []byte {
	for _, s := range [...]string{r.Joining, r.Leaving, r.NewMembers} {
		if s == "" {
			b = AppendBytes(b, nil)
		} else {
			b = AppendString(b, s)
		}
	}
	return AppendInt64(b, r.Config)
}

// MultiOp is one operation of a multi or multiRead. Op determines which fields are used:
//
//   - creates: Create, plus TTL for createTTL
//   - delete and check: Path and Version
//   - setData: Path, Data and Version
//   - reads: Path
type MultiOp struct {
	Op      Op
	Create  CreateRequest
	TTL     int64
	Path    string
	Data    []byte
	Version int32

	// DefaultACL is used only by package ops and is not sent. It means that the caller specified no ACL, so
	// the session may replace the open ACL in Create with its configured default.
	DefaultACL bool
}

// MultiRequest is a list of operations. A multi applies them atomically, whereas each read in a multiRead
// succeeds or fails independently. On the wire, a header precedes each operation, and the header (-1, true,
// -1) terminates the list.
type MultiRequest struct{ Ops []MultiOp }

// MaxMultiOps limits the number of operations in one request. A frame within the default jute.maxbuffer
// cannot reach this limit.
const MaxMultiOps = 1 << 20

// Decode reads the record. It fails with [ErrMultiOp] at an operation that is not allowed in a multi, since
// the rest cannot be parsed.
func (r *MultiRequest) Decode(d *Decoder) {
	r.Ops = r.Ops[:0]
	for {
		var m MultiOp
		if !m.Next(d) {
			return
		}
		if len(r.Ops) == MaxMultiOps {
			d.fail(ErrLength)
			return
		}
		r.Ops = append(r.Ops, m)
	}
}

// Next decodes one operation into m, and returns false at the end of the list. Unlike [MultiRequest.Decode],
// it does not keep the whole list in memory.
func (m *MultiOp) Next(d *Decoder) bool {
	op := Op(d.Int32())
	done := d.Bool()
	d.Int32() // the error code, which a request does not use
	if d.err != nil || done {
		return false
	}
	*m = MultiOp{Op: op}
	m.decode(d)
	return true
}

func (m *MultiOp) decode(d *Decoder) {
	switch m.Op {
	case OpCreate, OpCreate2, OpCreateContainer:
		m.Create.Decode(d)
	case OpCreateTTL:
		m.Create.Decode(d)
		m.TTL = d.Int64()
	case OpDelete, OpCheck:
		m.Path, m.Version = d.String(), d.Int32()
	case OpSetData:
		m.Path = d.String()
		m.Data = d.Bytes()
		m.Version = d.Int32()
	case OpGetData, OpGetChildren:
		m.Path, _ = d.String(), d.Bool()
	default:
		d.fail(ErrMultiOp)
	}
}

// Append encodes the record.
func (r *MultiRequest) Append(b []byte) []byte {
	for i := range r.Ops {
		b = r.Ops[i].append(b)
	}
	return AppendMultiHeader(b, OpError, true, -1)
}

func (m *MultiOp) append(b []byte) []byte {
	switch m.Op {
	case OpGetData, OpGetChildren:
		return AppendMultiRead(b, m.Op, m.Path)
	}

	b = AppendMultiHeader(b, m.Op, false, -1)
	switch m.Op {
	case OpCreate, OpCreate2, OpCreateContainer:
		return m.Create.Append(b)
	case OpCreateTTL:
		return AppendInt64(m.Create.Append(b), m.TTL)
	case OpSetData:
		return AppendInt32(AppendBytes(AppendString(b, m.Path), m.Data), m.Version)
	}
	return AppendInt32(AppendString(b, m.Path), m.Version)
}

// AppendMultiRead appends one operation of a multiRead request. The operation sets no watch.
func AppendMultiRead(b []byte, op Op, path string) []byte {
	return AppendBool(AppendString(AppendMultiHeader(b, op, false, -1), path), false)
}

// AppendMultiHeader appends the header that precedes each entry of a multi or, with done set, terminates the
// list.
func AppendMultiHeader(b []byte, op Op, done bool, code Code) []byte {
	return AppendInt32(AppendBool(AppendInt32(b, int32(op)), done), int32(code))
}
