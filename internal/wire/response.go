package wire

import "errors"

// ErrMultiOp means that a multi contains an operation that is not allowed there.
var ErrMultiOp = errors.New("operation is not allowed in a multi")

// CreateResponse is the reply to create and create2.
type CreateResponse struct {
	Path string
	Stat *Stat // only for create2
}

// Decode reads the record. The caller must set r.Stat beforehand if the reply contains a Stat.
func (r *CreateResponse) Decode(d *Decoder) {
	r.Path = d.String()
	if r.Stat != nil {
		r.Stat.Decode(d)
	}
}

// Append encodes the record.
func (r *CreateResponse) Append(b []byte) []byte {
	b = AppendString(b, r.Path)
	if r.Stat != nil {
		b = r.Stat.Append(b)
	}
	return b
}

// GetDataResponse is the reply to getData.
type GetDataResponse struct {
	Data []byte
	Stat Stat
}

// Decode reads the record. Data aliases the frame.
func (r *GetDataResponse) Decode(d *Decoder) {
	r.Data = d.Bytes()
	r.Stat.Decode(d)
}

// Append encodes the record.
func (r *GetDataResponse) Append(b []byte) []byte { return r.Stat.Append(AppendBytes(b, r.Data)) }

// GetChildrenResponse is the reply to getChildren. The reply to getChildren2 is this record followed by a
// Stat.
type GetChildrenResponse struct{ Children []string }

// Decode reads the record.
func (r *GetChildrenResponse) Decode(d *Decoder) { r.Children = d.Strings() }

// Append encodes the record.
func (r *GetChildrenResponse) Append(b []byte) []byte { return AppendStrings(b, r.Children) }

// GetACLResponse is the reply to getACL.
type GetACLResponse struct {
	ACL  []ACL
	Stat Stat
}

// Decode reads the record.
func (r *GetACLResponse) Decode(d *Decoder) {
	r.ACL = decodeACLs(d)
	r.Stat.Decode(d)
}

// Append encodes the record.
func (r *GetACLResponse) Append(b []byte) []byte { return r.Stat.Append(AppendACLs(b, r.ACL)) }

// ErrorResponse is the reply to addWatch. Despite its name, it is sent on success, with [CodeOK].
type ErrorResponse struct{ Err Code }

// Decode reads the record.
func (r *ErrorResponse) Decode(d *Decoder) { r.Err = Code(d.Int32()) }

// Append encodes the record.
func (r *ErrorResponse) Append(b []byte) []byte { return AppendInt32(b, int32(r.Err)) }

// CountResponse is the reply to getAllChildrenNumber.
type CountResponse struct{ Total int32 }

// Decode reads the record.
func (r *CountResponse) Decode(d *Decoder) { r.Total = d.Int32() }

// Append encodes the record.
func (r *CountResponse) Append(b []byte) []byte { return AppendInt32(b, r.Total) }

// MultiResult is the outcome of one operation in a multi or multiRead. Container and TTL creates are reported
// as [OpCreate2].
//
// If the multi or this read failed, Op is [OpError] and Err is the code. In a failed multi, operations before
// the failing one have [CodeOK], and those after it have [CodeRuntimeInconsistency].
type MultiResult struct {
	Op       Op
	Err      Code
	Path     string   // create, create2
	Stat     Stat     // create2, setData, getData
	Data     []byte   // getData
	Children []string // getChildren
}

// MultiResponse is the reply to multi and multiRead.
type MultiResponse struct{ Results []MultiResult }

// Decode reads the record.
func (r *MultiResponse) Decode(d *Decoder) {
	r.Results = r.Results[:0]
	for {
		var m MultiResult
		if !m.Next(d) {
			return
		}
		if len(r.Results) == MaxMultiOps {
			d.fail(ErrLength)
			return
		}
		r.Results = append(r.Results, m)
	}
}

// Next decodes one result into m, and returns false at the end of the list. Unlike [MultiResponse.Decode], it
// does not keep the whole list in memory.
func (m *MultiResult) Next(d *Decoder) bool {
	op := Op(d.Int32())
	done := d.Bool()
	code := Code(d.Int32())
	if d.err != nil || done {
		return false
	}

	*m = MultiResult{Op: op, Err: code}
	if op != OpError && code != CodeOK { // for a failed read, ClickHouse Keeper sends the original opcode and no body
		m.Op = OpError
		return true
	}
	m.decode(d)
	return true
}

func (m *MultiResult) decode(d *Decoder) {
	switch m.Op {
	case OpError:
		m.Err = Code(d.Int32())
	case OpCreate:
		m.Path = d.String()
	case OpCreate2:
		m.Path = d.String()
		m.Stat.Decode(d)
	case OpSetData:
		m.Stat.Decode(d)
	case OpDelete, OpCheck:
	case OpGetData:
		m.Data = d.Bytes()
		m.Stat.Decode(d)
	case OpGetChildren:
		m.Children = d.sharedStrings()
	default:
		d.fail(ErrMultiOp)
	}
}

// Append encodes the record.
func (r *MultiResponse) Append(b []byte) []byte {
	for i := range r.Results {
		b = r.Results[i].append(b)
	}
	return AppendMultiHeader(b, OpError, true, -1)
}

func (m *MultiResult) append(b []byte) []byte {
	if m.Op == OpError {
		return AppendInt32(AppendMultiHeader(b, OpError, false, m.Err), int32(m.Err))
	}

	b = AppendMultiHeader(b, m.Op, false, 0)
	switch m.Op {
	case OpCreate:
		b = AppendString(b, m.Path)
	case OpCreate2:
		b = m.Stat.Append(AppendString(b, m.Path))
	case OpSetData:
		b = m.Stat.Append(b)
	case OpGetData:
		b = m.Stat.Append(AppendBytes(b, m.Data))
	case OpGetChildren:
		b = AppendStrings(b, m.Children)
	}
	return b
}
