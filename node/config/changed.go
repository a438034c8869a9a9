package config

import "slices"

// Changed returns the names of the settings that differ in o, in the order of the settings table.
func (c *Config) Changed(o *Config) (names []string) {
	for _, s := range settings {
		changed := !slices.Equal(s.get(c), s.get(o))
		switch s.name { // these also detect a change in the secret's file
		case "secret":
			changed = o.Given("secret") && !slices.Equal(c.Secrets(), o.Secrets()) // the node follows a secret file by itself
		case "webhook-secret":
			changed = !slices.Equal(c.Webhook.Key, o.Webhook.Key)
		case "recordings-s3-access-key":
			changed = !slices.Equal(c.Recordings.S3.AccessKey, o.Recordings.S3.AccessKey)
		case "recordings-s3-secret-key":
			changed = !slices.Equal(c.Recordings.S3.SecretKey, o.Recordings.S3.SecretKey)
		}
		if changed {
			names = append(names, s.name)
		}
	}
	return names
}
