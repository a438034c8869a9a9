package recordfeature

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/storage"
)

func TestStoreFindings(t *testing.T) {
	var unreadable []storage.Unreadable
	for _, key := range strings.Fields("a b c d e") {
		unreadable = append(unreadable, storage.Unreadable{Key: key, Err: io.EOF})
	}
	for want, found := range map[string]archive.Findings{
		"ok the bucket keeps versions":                   {Conditions: storage.Conditions{Versioned: true}},
		"warn the bucket has object lock":                {Conditions: storage.Conditions{Versioned: true, ObjectLock: true, Kept: "WORM"}},
		"warn recordings cannot be deleted: 403":         {Conditions: storage.Conditions{Versioned: true, Kept: "403"}},
		"outlast a deletion: 403":                        {Conditions: storage.Conditions{Versioned: true, NoVersions: "403"}},
		"warn unfinished uploads stay":                   {Conditions: storage.Conditions{NoUploads: "403"}},
		"warn the bucket answers 403":                    {Conditions: storage.Conditions{DeniesMissing: true}},
		"slow down":                                      {Conditions: storage.Conditions{Throttled: true}},
		"or deleted: a: EOF; b: EOF; c: EOF; and 2 more": {Conditions: storage.Conditions{Unreadable: unreadable}},
		"versions of deleted recordings: a":              {Conditions: storage.Conditions{Hidden: []string{"a"}}},
		"no node continues: a":                           {Conditions: storage.Conditions{Uploads: []storage.Upload{{ID: "a"}}}},
		"never deletes: 2 of a.example":                  {Foreign: map[string]int{"a.example": 2}},
		"fail deletions are not finished: a: full":       {Deleting: map[string]string{"a": "full"}},
		"are not stored: a":                              {Unusable: []string{"a"}},
		"cut a recording short: a":                       {LastCut: "a"},
		"not examined: late":                             {Unexamined: errors.New("late")},
	} {
		got := facts{Store: "/films", Found: found}.checks()
		if len(got) != 2 || !strings.Contains(fmt.Sprint(got[1]), want) {
			t.Errorf("%+v: %v, want %s", found, got, want)
		}
	}
}

func TestRecordings(t *testing.T) {
	for want, facts := range map[string]facts{
		"[]":                         {},
		"[{ ok /films works }]":      {Store: "/films"},
		"[{ ok ffmpeg encodes":       {FFmpeg: "ffmpeg"},
		"[{ fail /films does not":    {Store: "/films", StoreErr: "read-only"},
		"{ fail this node cannot":    {Store: "/films", SpoolErr: "full"},
		"[{ warn ffmpeg is too slow": {FFmpeg: "ffmpeg", FFmpegSlow: true},
		"ok recordings take 1 of 9":  {Bytes: 1e6, MaxBytes: 9e6, Evicted: 2},
		"9 MB, and 2 were deleted":   {Bytes: 8e6, MaxBytes: 9e6, Evicted: 2},
		"[{ fail MP4":                {FFmpeg: "ffmpeg", FFmpegErr: "no encoder"},
	} {
		got := fmt.Sprint(facts.checks())
		if !strings.Contains(got, want) || !strings.Contains(got, facts.StoreErr+facts.SpoolErr+facts.FFmpegErr) {
			t.Errorf("%+v: %s, want %s", facts, got, want)
		}
	}
}
