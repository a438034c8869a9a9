// Package lectures tests what the stored files of a lecture hold after partitions and pauses, in whole clusters and virtual time. It
// contains only tests.
//
// Speakers send tones of their own. The tests find the files as the operator does, and decode their audio.
package lectures
