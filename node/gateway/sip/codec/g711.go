package codec

import "math/bits"

// Both laws of G.711 are floating-point numbers with a sign, three bits of exponent and four of mantissa.
const (
	signBit   = 0x80
	aLawMask  = 0x55
	muLawBias = 0x84
)

func toALaw(sample int16) byte {
	sign := byte(signBit)
	if sample < 0 {
		sign, sample = 0, ^sample
	}
	exponent := bits.Len16(uint16(sample) >> 8)
	mantissa := sample >> (max(exponent, 1) + 3) & 0xf
	return (sign | byte(exponent)<<4 | byte(mantissa)) ^ aLawMask
}

func fromALaw(b byte) int16 {
	b ^= aLawMask
	sample := int16(b&0xf)<<4 + 8
	if exponent := b >> 4 & 7; exponent > 0 {
		sample = (sample + 0x100) << (exponent - 1)
	}
	if b&signBit == 0 {
		return -sample
	}
	return sample
}

func toMuLaw(sample int16) byte {
	var sign byte
	if sample < 0 {
		sign, sample = signBit, ^sample
	}
	biased := min(uint16(sample)+muLawBias, 0x7fff)
	exponent := bits.Len16(biased >> 8)
	return ^(sign | byte(exponent)<<4 | byte(biased>>(exponent+3)&0xf))
}

func fromMuLaw(b byte) int16 {
	b = ^b
	sample := (int16(b&0xf)<<3+muLawBias)<<(b>>4&7) - muLawBias
	if b&signBit != 0 {
		return -sample
	}
	return sample
}
