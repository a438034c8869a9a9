// Package record runs the recordings and live streams of one node. It is the driver of the engine compose, which turns
// what the SFU forwards into WebM.
//
//	sfu ──▶ Recorder's queue ──▶ compose ──▶ output's queue ──▶ archive (a file) or render (a stream)
//	        composing goroutine              writing goroutine
//
// Nothing on the right ever blocks what is on its left. Packets that do not fit into the first queue are dropped, and
// compose asks for a keyframe. A write that fails, or that blocks for 3 s, fails this node's part of the recording; the
// room's sequencer then looks for another node, and without one this node tries again.
// A file is synced every 5 s, beside the writes.
//
// The packages below:
//
//	capture   follows a room, and feeds the recorders
//	assign    which nodes record
//	omission  who would be left out
//	compose   orders packets, mixes audio and writes WebM
//	webm      the file format, its repair after a crash, and the joining of parts
//	tracks    the second file: encoders' video, and the cameras beside the stage
//	bitstream frames, their formats, and the size and rate that prevail
//	vp8       checks frames, and makes those that fill a pause
//	timeline  who came, spoke and was shown, and the captions
//	tx3g      captions as a track of an MP4 file
//	coverage  which media reached the recorder of a copy
//	archive   keeps, stores and serves the files
//	render    paints MP4 files and live streams, and adds an encoder's video to a WebM file
//	ffmpeg    runs the decoders, and the encoders of MP4 files and live streams
//	rtmp      sends a live stream, and reconnects
package record
