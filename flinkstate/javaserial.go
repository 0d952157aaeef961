package flinkstate

// Type codes and flags of java.io.ObjectStreamConstants.
const (
	javaNull         = 0x70
	javaReference    = 0x71
	javaClassDesc    = 0x72
	javaObjectCode   = 0x73
	javaString       = 0x74
	javaEndBlockData = 0x78
	javaEnum         = 0x7e

	javaFirstHandle    = 0x7e0000
	javaWriteMethod    = 0x01
	javaSerializable   = 0x02
	javaExternalizable = 0x04

	javaMaxHandles = 1024
	javaMaxDepth   = 4 * maxDepth
)

// javaObject is a parsed object of a Java serialization stream. No Java code is run and no class
// is looked up: names and values are only bytes.
type javaObject struct {
	class string // of an object or an enum constant; empty for a string
	text  string // of a string, or the name of an enum constant
	// fields holds the fields that are objects, by name. If a class hides a field of its superclass,
	// the class's own field counts.
	fields map[string]*javaObject
}

// javaClass is a class description: its own fields and its superclass.
type javaClass struct {
	name   string
	fields []javaFieldDesc
	flags  int8
	super  *javaClass
}

type javaFieldDesc struct {
	code byte
	name string
}

// javaHandle is what a later reference can point at: a class or an object.
type javaHandle struct {
	class  *javaClass
	object *javaObject
}

// javaReader reads a Java serialization stream by its grammar (Java Object
// Serialization Specification, chapter 6), as far as Flink's
// CheckpointProperties make use of it.
type javaReader struct {
	*cursor
	what    string
	handles []javaHandle
	unknown bool // an unsupported part of the grammar was found
}

// javaStream reads the single object of a serialization stream. A truncated stream is
// corrupt. If the stream uses unsupported parts of the grammar, javaStream consumes all
// bytes and returns nil.
func (c *cursor) javaStream(what string) *javaObject {
	if magic := c.take(4, what); magic != nil && string(magic) != "\xac\xed\x00\x05" {
		c.corrupt(c.off-4, what, "%x does not start a Java serialization stream", magic)
	}
	r := javaReader{cursor: c, what: what}
	o := r.content(0)
	if r.unknown {
		c.off = len(c.buf)
		return nil
	}
	return o
}

// withinLimits bounds the work: real properties hold a dozen objects, three deep.
func (r *javaReader) withinLimits(depth int) bool {
	r.unknown = r.unknown || depth > javaMaxDepth || len(r.handles) > javaMaxHandles
	return r.err == nil && !r.unknown
}

func (r *javaReader) markUnknown() { r.unknown = r.unknown || r.err == nil }

func (r *javaReader) text() string { return string(r.raw(r.what)) }

// content reads an object. It returns nil for a null, or if the reader has stopped.
func (r *javaReader) content(depth int) *javaObject {
	if !r.withinLimits(depth) {
		return nil
	}
	switch r.i8(r.what) {
	case javaNull:
	case javaReference:
		return r.reference().object
	case javaString:
		o := &javaObject{}
		r.handles = append(r.handles, javaHandle{object: o})
		o.text = r.text()
		return o
	case javaEnum:
		o := &javaObject{}
		if class := r.classDesc(depth + 1); class != nil {
			o.class = class.name
		}
		r.handles = append(r.handles, javaHandle{object: o})
		if name := r.content(depth + 1); name != nil {
			o.text = name.text
		}
		return o
	case javaObjectCode:
		o := &javaObject{fields: map[string]*javaObject{}}
		class := r.classDesc(depth + 1)
		r.handles = append(r.handles, javaHandle{object: o})
		if class == nil {
			r.markUnknown()
			return nil
		}
		o.class = class.name
		r.fields(o, class, depth+1)
		return o
	default:
		r.markUnknown()
	}
	return nil
}

// reference resolves a back-reference.
func (r *javaReader) reference() javaHandle {
	i := int(r.i32(r.what)) - javaFirstHandle
	if r.err != nil || i < 0 || i >= len(r.handles) {
		r.markUnknown()
		return javaHandle{}
	}
	return r.handles[i]
}

func (r *javaReader) classDesc(depth int) *javaClass {
	if !r.withinLimits(depth) {
		return nil
	}
	switch r.i8(r.what) {
	case javaNull:
		return nil
	case javaReference:
		class := r.reference().class
		if class == nil {
			r.markUnknown()
		}
		return class
	case javaClassDesc:
	default:
		r.markUnknown()
		return nil
	}
	class := &javaClass{name: r.text()}
	r.i64(r.what) // serialVersionUID
	r.handles = append(r.handles, javaHandle{class: class})
	class.flags = r.i8(r.what)
	for range int(uint16(r.i16(r.what))) {
		if r.err != nil || r.unknown {
			return nil
		}
		f := javaFieldDesc{code: byte(r.i8(r.what)), name: r.text()}
		if f.code == 'L' || f.code == '[' {
			r.content(depth + 1) // the name of the field's type
		}
		class.fields = append(class.fields, f)
	}
	if r.i8(r.what) != javaEndBlockData {
		r.markUnknown()
		return nil
	}
	class.super = r.classDesc(depth + 1)
	return class
}

// fields reads the values of an object, those of its superclass first.
func (r *javaReader) fields(o *javaObject, class *javaClass, depth int) {
	if class == nil || !r.withinLimits(depth) {
		return
	}
	if class.flags&javaExternalizable != 0 || class.flags&javaSerializable == 0 {
		r.markUnknown()
		return
	}
	r.fields(o, class.super, depth+1)
	for _, f := range class.fields {
		if r.err != nil || r.unknown {
			return
		}
		switch f.code {
		case 'B', 'Z':
			r.take(1, r.what)
		case 'C', 'S':
			r.take(2, r.what)
		case 'F', 'I':
			r.take(4, r.what)
		case 'D', 'J':
			r.take(8, r.what)
		case 'L', '[':
			if v := r.content(depth + 1); v != nil {
				o.fields[f.name] = v
			}
		default:
			r.markUnknown()
		}
	}
	if class.flags&javaWriteMethod != 0 && r.i8(r.what) != javaEndBlockData {
		r.markUnknown()
	}
}
