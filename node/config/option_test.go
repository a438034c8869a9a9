package config

import (
	"encoding/json"
	"testing"
)

func TestClientOptionsGetTheirTypes(t *testing.T) {
	for line, want := range map[string]string{
		"startWithAudioMuted: no":                     `{"startWithAudioMuted":false}`,
		"startWithAudioMuted: Off":                    `{"startWithAudioMuted":false}`,
		"startWithAudioMuted: 'false'":                `{"startWithAudioMuted":false}`,
		"startWithAudioMuted: '0'":                    `{"startWithAudioMuted":0}`,
		"startWithVideoMuted: YES":                    `{"startWithVideoMuted":true}`,
		"requireDisplayName: no":                      `{"requireDisplayName":false}`,
		"prejoinConfig: {enabled: on}":                `{"prejoinConfig":{"enabled":true}}`,
		"buttons: [{key: no, preventExecution: no}]":  `{"buttons":[{"key":"no","preventExecution":false}]}`,
		"resolution: '360'":                           `{"resolution":360}`,
		"channelLastN: '-1'":                          `{"channelLastN":-1}`,
		"constraints: {height: {max: '720'}}":         `{"constraints":{"height":{"max":720}}}`,
		"resolution: 0360p":                           `{"resolution":"0360p"}`,
		"defaultLanguage: no":                         `{"defaultLanguage":"no"}`,
		"subject: '2026'":                             `{"subject":"2026"}`,
		"analytics: {matomoSiteID: '42'}":             `{"analytics":{"matomoSiteID":"42"}}`,
		"transcription: {translationLanguages: [no]}": `{"transcription":{"translationLanguages":["no"]}}`,
	} {
		c, err := client(t, "client:\n  "+line+"\n")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := json.Marshal(c.Client.Extra); err != nil || string(got) != want {
			t.Errorf("%s: %s, %v; want %s", line, got, err, want)
		}
	}
}
