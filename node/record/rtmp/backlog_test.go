package rtmp

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestBacklogSkipsAtTheSeventhKeyframe(t *testing.T) {
	for keyframes, want := range map[byte]byte{6: 0, 7: 6} {
		b := newBacklog()
		for i := range keyframes {
			_ = b.push(tag{kind: typeVideo, body: []byte{0x17, 1, i}})
			_ = b.push(tag{kind: typeVideo, body: []byte{0x27, 1}})
			_ = b.push(tag{kind: typeAudio, body: []byte{0x17, 1}})
		}
		next, _, _ := b.pop()
		equal(t, "next tag", next.body, []byte{0x17, 1, want})
	}
}

func TestEachKeyframeAllowsEightMiB(t *testing.T) {
	b, body := newBacklog(), make([]byte, 8<<20-tagHeaderSize+1)
	body[0], body[1] = 0x17, 1
	for _, excess := range []int{0, 0, 1} {
		err := b.push(tag{kind: typeVideo, body: body[:len(body)-1+excess]})
		equal(t, "refused", errors.Is(err, errNoKeyframe), excess > 0)
	}
}

func TestHeadIsTheLatestOfEachType(t *testing.T) {
	b := newBacklog()
	heads := []tag{{kind: typeVideo, body: []byte{0x17, 0, 1}}, {kind: typeMetadata, body: []byte{2, 1}}, {kind: typeVideo, body: []byte{0x17, 0, 2}}}
	for _, head := range heads {
		_ = b.push(head)
	}
	if diff := cmp.Diff(heads[1:], b.head(), cmp.AllowUnexported(tag{})); diff != "" {
		t.Error(diff)
	}
}
