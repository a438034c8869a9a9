// Package transcription tests automatic captions in whole clusters. It contains only tests.
//
// In virtual time, people say numbers, each a tone of its own, and a stub of the speech server recognises them. The tests
// with the tag load use real speech, real recognisers and real processes: make captions-test.
package transcription
