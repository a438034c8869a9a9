package session

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// The tags of the fields that tests write by hand.
const (
	tagEndpoint      = 2
	tagEpoch         = 3
	tagJingle        = 6
	tagMedia         = 7
	tagJingleFeature = 4
	tagJingleSource  = 5
	tagMediaProfile  = 1
	tagMediaSent     = 12
	tagMediaReceived = 13
	tagCounterSSRC   = 1
)

func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want Participant
		fill(t, reflect.ValueOf(&want).Elem(), "")
		got, err := Decode(Encode(&want))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(&want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Fatal(diff)
		}
	})
}

// fill generates every field by reflection, which finds a field that the encoding omits.
func fill(t *rapid.T, v reflect.Value, path string) {
	switch v.Interface().(type) {
	case time.Time:
		if rapid.Bool().Draw(t, path) {
			v.Set(reflect.ValueOf(time.Unix(0, rapid.Int64().Draw(t, path)).UTC()))
		}
		return
	case Bitrate:
		v.SetUint(rapid.Uint64Range(0, uint64(MaxBitrate)).Draw(t, path))
		return
	case room.EndpointID:
		v.SetString(fmt.Sprintf("%08x", rapid.Uint32().Draw(t, path)))
		return
	case room.SourceName:
		v.SetString(fmt.Sprintf("%08x-v%d", rapid.Uint32().Draw(t, path), rapid.IntRange(0, 99).Draw(t, path)))
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if rapid.Bool().Draw(t, path) {
			v.Set(reflect.New(v.Type().Elem()))
			fill(t, v.Elem(), path)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			fill(t, v.Field(i), path+"."+v.Type().Field(i).Name)
		}
	case reflect.Slice:
		n := rapid.IntRange(0, 3).Draw(t, path)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i), path)
		}
	case reflect.String:
		v.SetString(rapid.String().Draw(t, path))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, path))
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(rapid.Uint64Range(0, 1<<v.Type().Bits()-1).Draw(t, path))
	default:
		t.Fatalf("%s: no generator for %v", path, v.Type())
	}
}

func TestUnknownFieldsAreSkipped(t *testing.T) {
	b := Encode(&Participant{Room: "demo@conference.localhost", Media: Media{Profile: 7}})
	w := coder{buf: b}
	writeField(&w, 99, "from the future")
	w.record(tagMedia, func() {
		writeField(&w, 77, "more of it")
		w.record(tagMediaSent, func() { w.sentRTP(&SentRTP{SSRC: 1, Index: 2}) })
		w.record(tagMediaReceived, func() { w.writeNumber(tagCounterSSRC, 5); writeField(&w, 1000, "x") })
	})
	got, err := Decode(w.buf)
	if err != nil {
		t.Fatal(err)
	}
	want := &Participant{Room: "demo@conference.localhost", Media: Media{
		Profile: 7, Sent: []SentRTP{{SSRC: 1, Index: 2}}, Received: []ReceivedRTP{{SSRC: 5}},
	}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestFieldsAreReadInAnyOrder(t *testing.T) {
	w := coder{buf: []byte{version}}
	w.record(tagJingle, func() { writeField(&w, tagJingleFeature, "a") })
	w.writeNumber(tagEpoch, 1)
	writeField(&w, 0, "")
	w.writeNumber(tagEpoch, 2)
	w.record(tagJingle, func() { writeField(&w, tagJingleFeature, "b") })
	writeField(&w, tagEndpoint, "478dfae7")
	got, err := Decode(w.buf)
	want := &Participant{Endpoint: "478dfae7", Epoch: 2, Jingle: Jingle{Features: []string{"a", "b"}}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestBadInputIsRefused(t *testing.T) {
	field := func(tag uint64, v string) []byte {
		w := coder{buf: []byte{version}}
		writeField(&w, tag, []byte(v))
		return w.buf
	}
	many := coder{buf: []byte{version}}
	many.record(tagJingle, func() {
		for range maxFeatures + 1 {
			writeField(&many, tagJingleFeature, "")
		}
	})
	media := func(tag uint64, v []byte) []byte {
		w := coder{buf: []byte{version}}
		w.record(tagMedia, func() { writeField(&w, tag, v) })
		return w.buf
	}
	for name, b := range map[string][]byte{
		"empty":           nil,
		"version":         {3},
		"tag cut":         {version, 0x80},
		"length cut":      {version, 1, 0x80},
		"value cut":       {version, 1, 5, 'a'},
		"length overflow": append([]byte{version, 1}, bytes.Repeat([]byte{0xff}, 11)...),
		"endpoint":        field(tagEndpoint, "nobody"),
		"number too long": field(tagEpoch, "\x01\x01"),
		"number missing":  field(tagEpoch, ""),
		"too many":        many.buf,
		"number too big":  media(tagMediaProfile, binary.AppendUvarint(nil, 1<<16)),
		"source no name": func() []byte {
			w := coder{buf: []byte{version}}
			w.record(tagJingle, func() { w.record(tagJingleSource, func() {}) })
			return w.buf
		}(),
		"too large": make([]byte, MaxSize+1),
	} {
		if p, err := Decode(b); err == nil {
			t.Errorf("%s: accepted as %+v", name, p)
		} else if !strings.HasPrefix(err.Error(), "decode participant: ") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestWipeOverwritesKeys(t *testing.T) {
	key, state := []byte{1, 2, 3}, []byte{4, 5}
	p := Participant{
		Stream: Stream{ResumeToken: "token"}, Jingle: Jingle{BridgePwd: "pwd"},
		Media: Media{LocalKey: key, DTLS: state, LocalPwd: "pwd"},
	}
	p.Wipe()
	if diff := cmp.Diff(Participant{}, p); diff != "" {
		t.Error(diff)
	}
	if !bytes.Equal(key, make([]byte, 3)) || !bytes.Equal(state, make([]byte, 2)) {
		t.Errorf("the keys were not wiped: %v %v", key, state)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte{version})
	f.Add(Encode(&Participant{
		Room: "demo@conference.localhost", Endpoint: "478dfae7", Epoch: 3,
		Stream: Stream{JID: "a@b/c", Received: 1, Unacked: [][]byte{[]byte("<a/>"), nil}, Rooms: []string{"a@muc.b"}, Person: "{}"},
		Jingle: Jingle{Features: []string{"f"}, Sources: []room.Source{{Name: "478dfae7-v0", Encodings: []room.Encoding{{SSRC: 1, RTX: 2}}}}},
		Media: Media{
			Profile: 7, LocalKey: []byte("key"), Sent: []SentRTP{{1, 2, [8]uint64{3}}}, Received: []ReceivedRTP{{1, 70000, [8]uint64{1}}},
			SentRTCP: []SentRTCP{{1, 2}}, ReceivedRTCP: []ReceivedRTCP{{1, 2, 3}},
		},
		Forwarding: Forwarding{Slots: []Slot{{Kind: room.Video, SSRC: 1, Rewrite: Rewrite{Started: true, LastSent: time.Unix(1, 0)}}}},
	}))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := Decode(b)
		if err != nil {
			return
		}
		again, err := Decode(Encode(p))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(p, again, cmpopts.EquateEmpty()); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestOnlyBreakoutRoomsRaiseTheVersion(t *testing.T) {
	for want, p := range map[byte]*Participant{1: {}, 2: {Main: &Membership{Epoch: 1}}} {
		if whole, prefix := Encode(p)[0], EncodeOthers(p)[0]; whole != want || prefix != want {
			t.Errorf("versions %d and %d, want %d", whole, prefix, want)
		}
	}
}

// Each half holds a part of the occupancy, and the second does not depend on who is listed.
func TestSplitEncodingIsReadAsOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want Participant
		fill(t, reflect.ValueOf(&want).Elem(), "")
		got, err := Decode(AppendRest(EncodeOthers(&want), &want))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(&want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Fatal(diff)
		}
		got.Occupancy.Others = append(got.Occupancy.Others, "0123abcd")
		if !bytes.Equal(AppendRest(nil, got), AppendRest(nil, &want)) {
			t.Fatal("another occupant changed the rest")
		}
	})
}

func TestOutgrownBufferIsWiped(t *testing.T) {
	small := make([]byte, 0, 128)
	AppendRest(small, &Participant{Media: Media{LocalKey: []byte("secret"), DTLS: make([]byte, 1000)}})
	if bytes.Contains(small[:cap(small)], []byte("secret")) {
		t.Error("the key was not wiped")
	}
}
