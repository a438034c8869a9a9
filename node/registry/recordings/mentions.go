package recordings

// Mentions reports whether a recording belongs to a key.
func (o *Owners) Mentions(key string) bool { return o.index.Count(termUser+key, 1) > 0 }
