// Package players tests that the files of a recording are right in other people's programs: ffmpeg 5.1 and 9, GStreamer, MLT, mpv, Chromium,
// Firefox and WebKit. Its tests have the build tag load, and start those programs.
//
// A meeting is a list of scenes, which are recorded in virtual time. Each scene's video has a colour of its own and a square in the middle, whose
// brightness changes with every frame. So one picture tells who is shown and whether it is stretched, and a row of them how many frames are left.
//
// Each program says what frame rate, size and length it takes the file for, converts or plays all of it, and seeks into every scene.
package players
