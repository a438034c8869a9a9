package bwe

// Bitrate is a data rate in bits per second.
type Bitrate int
