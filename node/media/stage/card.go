package stage

import _ "embed"

// Card stands in for missing video. It is a plain dark VP8 keyframe, made by
//
//	ffmpeg -f lavfi -i color=c=0x16181d:s=1280x720 -frames:v 1 -c:v libvpx -crf 10 -qmin 10 -qmax 10 -f rawvideo card.vp8
//
//go:embed card.vp8
var Card []byte
