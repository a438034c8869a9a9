package node

// Watch calls reload when the file changes and at every Reload, until the node stops.
func (n *Node) Watch(path string, reload func()) { n.files.Add(reload, path) }

// Reload has the node read all watched files now. It does not wait.
func (n *Node) Reload() { n.files.Reload() }

// watchFiles registers the files that the settings name. It runs before they are first read, so that no change is missed.
func (n *Node) watchFiles() {
	n.files.Add(func() { n.certs.Reload() }, n.cfg.TLSCert, n.cfg.TLSKey)
	n.files.Add(func() { n.records.Reload() }, n.cfg.Records)
	n.files.Add(func() { n.geoIP.Reload() }, n.cfg.GeoIP)
}

// runWatcher reloads files that change, until the node stops.
func (n *Node) runWatcher() {
	n.files.AddFunc(n.reloadKeys, n.login.KeyFiles)
	n.reloadKeys() // they were read before they were watched
	n.files.Run(n.stopping)
}

func (n *Node) reloadKeys() {
	changed, err := n.login.ReloadKeys()
	if changed {
		n.log.Info("changed token keys are in effect")
	}
	if err != nil {
		n.log.Warn("the token keys stay as they were", "error", err)
	}
}
