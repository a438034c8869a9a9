package render

import (
	"image"
	"slices"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/tracks"
)

var presenterSize = bitstream.Size{Width: 256, Height: 144}

// tile is a shot at its place on the canvas.
type tile struct {
	*shot
	at image.Point
}

// scene is what the canvas shows for a while. Later tiles cover earlier ones.
type scene struct {
	interval
	tiles []tile
}

// cut returns a scene for each layout. A track that stays at its size stays in its shot.
func (r *recording) cut(arrange func(l layout, place func(track tracks.Track, size bitstream.Size, at image.Point))) (scenes []scene) {
	var before []tile
	for _, l := range r.layouts {
		if l.to <= l.from {
			continue
		}
		s := scene{interval: l.interval}
		arrange(l, func(track tracks.Track, size bitstream.Size, at image.Point) {
			t := tile{&shot{track, r.codecs[track], size, l.starts[track], l.interval}, at}
			if track == 0 {
				t.codec = bitstream.VP8
				t.start = position{}
			}
			if i := slices.IndexFunc(before, func(b tile) bool { return b.track == track && b.size == size }); i >= 0 {
				t.shot = before[i].shot
				before[i].to = l.to
			}
			if t.codec != bitstream.None && !slices.ContainsFunc(s.tiles, func(other tile) bool { return other.track == track }) {
				s.tiles = append(s.tiles, t)
			}
		})
		scenes, before = append(scenes, s), s.tiles
	}
	return scenes
}

// stageScenes keeps the WebM file's video below an encoder's, so that one decoder serves it throughout.
func (r *recording) stageScenes() []scene {
	return r.cut(func(l layout, place func(tracks.Track, bitstream.Size, image.Point)) {
		place(0, canvasSize, image.Point{})
		if l.foreign() {
			place(l.Stage, canvasSize, image.Point{})
		}
		if l.Presenter != 0 {
			place(l.Presenter, presenterSize, image.Pt(canvasSize.Width-presenterSize.Width, 0))
		}
	})
}

// gridScenes centers the rows, and the tiles in each.
func (r *recording) gridScenes() []scene {
	columns := 1
	for _, l := range r.layouts {
		for columns*columns < len(l.Grid) {
			columns++
		}
	}
	size := bitstream.Size{Width: canvasSize.Width / columns &^ 1, Height: canvasSize.Height / columns &^ 1}
	return r.cut(func(l layout, place func(tracks.Track, bitstream.Size, image.Point)) {
		y := (canvasSize.Height - (len(l.Grid)+columns-1)/columns*size.Height) / 2 &^ 1
		for row := range slices.Chunk(l.Grid, columns) {
			for i, track := range row {
				place(track, size, image.Pt((canvasSize.Width-len(row)*size.Width)/2&^1+i*size.Width, y))
			}
			y += size.Height
		}
	})
}

// encoderShots returns the stretches in which the stage is in the tracks.
func (r *recording) encoderShots() (shots []*shot) {
	scenes := r.cut(func(l layout, place func(tracks.Track, bitstream.Size, image.Point)) {
		if l.foreign() {
			place(l.Stage, bitstream.Size{}, image.Point{})
		}
	})
	for _, s := range scenes {
		for _, t := range s.tiles {
			shots = append(shots, t.shot)
		}
	}
	return slices.Compact(shots)
}
