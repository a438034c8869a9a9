package bwe

import "time"

// Bitrate is a data rate in bits per second.
type Bitrate int

// Rate returns the bitrate of so many bytes in d, or 0 if d is not positive.
func Rate(bytes int, d time.Duration) Bitrate {
	if d <= 0 {
		return 0
	}
	return Bitrate(min(8*float64(bytes)/d.Seconds(), float64(maxBitrate)))
}

// Times returns b multiplied by factor.
func (b Bitrate) Times(factor float64) Bitrate {
	return Bitrate(min(float64(b)*factor, float64(maxBitrate)))
}

// Bytes returns the bytes that b carries in d.
func (b Bitrate) Bytes(d time.Duration) float64 { return float64(b) * d.Seconds() / 8 }
