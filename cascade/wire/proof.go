package wire

const (
	maxProofs = 16
	proofSize = 32
)

// Proofs shows which cluster secrets the sender holds, with one MAC for each that is bound to the link's connection.
type Proofs struct{ MACs [][]byte }

func (Proofs) room() string { return "" }

func (f *Proofs) fields(c *coder) {
	array(c, &f.MACs, maxProofs, func(c *coder, mac *[]byte) { c.bytes(mac, proofSize) })
}
