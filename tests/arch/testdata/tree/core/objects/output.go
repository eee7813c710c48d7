package objects

// Version has content.
type Version struct{ Body struct{ Bytes []byte } }

// Unmasked needs an exception.
func (x *Version) Unmasked() []byte { return x.Body.Bytes } // want content

// Output may read the content.
func (x *Version) Output() []byte { return x.Unmasked() }

func size(x *Version) int { return len(x.Body.Bytes) }

func export(x *Version) []byte { return x.Unmasked() } // want content

// Recipient gets content.
type Recipient struct{ Authorized, Verbatim bool }

func checked() Recipient { return Recipient{Verbatim: true} }

func unchecked() Recipient { return Recipient{Authorized: true} } // want content
