// Package packet parses and patches the parts of an RTP packet that an SFU needs: the fixed header, four header
// extensions and the payload descriptors of the video codecs. It also reads and writes the few RTCP packets that an SFU
// uses. It never allocates.
//
// Every patch keeps the length of the packet: the SFU copies a packet once into the send buffer and overwrites the
// fields in place. Everything else, above all the payload, stays byte-identical, so that end-to-end encrypted media
// passes through.
//
// [Parse] reads RFC 3550 5.1 headers with the one-byte and two-byte header extensions of RFC 8285. Padding is bounded
// by the packet and is not counted as payload. Offsets in [Header], [Descriptor] and [Dependency] count from the first
// byte of the packet; 0 means absent.
//
// The payload of every video codec is parsed into the same [Descriptor]:
//
//	ParseVP8   RFC 7741 4.2: picture ID, TL0PICIDX, start of frame; from the payload header (4.3) the keyframe bit and
//	           the size. Jitsi clients leave these first ten bytes in the clear when they encrypt end to end.
//	ParseVP9   RFC 9628 4.2: the same fields; keyframe and size come from the descriptor alone.
//	ParseH264  RFC 6184 5.6 to 5.8: nothing to patch; NAL unit types identify a keyframe, and the SPS gives its size.
//	ParseAV1   the aggregation header: nothing to patch.
//
// AV1 carries its numbering in a header extension, the dependency descriptor. [Header.Dependency] reads its frame
// number, which is at a fixed offset, and the size from the template structure, which starts a keyframe.
//
// Between nodes a packet carries one more header extension, the [RelayExtension]. It is the first in its block and
// takes 8 bytes with padding:
//
//	one-byte form   0xe5, the 6 bytes, 0
//	two-byte form   14, 6, the 6 bytes
//
// [AppendWithRelayExtension] copies a packet and inserts the extension in the form that the packet uses, or in the
// one-byte form if it has no extensions. An extension that a client forged is therefore never the first.
//
// Compound RTCP packets (RFC 3550 6, RFC 4585, RFC 5104; RFC 4588 for retransmissions) are read packet by packet with
// [NextRTCP], and written by functions that append to a buffer.
//
// Every function accepts untrusted bytes and returns an error for malformed input. None panics.
package packet
