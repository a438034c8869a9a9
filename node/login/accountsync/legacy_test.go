package accountsync

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"
)

// answerLegacy and syncLegacy behave as a node of the first release does.
func (n *testNode) answerLegacy(request []byte) ([]byte, error) {
	var q frame
	if json.Unmarshal(request, &q) != nil || q.Mirror == nil {
		return []byte(`{"results":[]}`), nil
	}
	holder := Mirror{offered: offer{blob: newBlob([]byte(n.text()))}}
	return json.Marshal(frame{Mirror: holder.chunk(q.Mirror.Hash, q.Mirror.From)})
}

func (n *testNode) syncLegacy() {
	var own, newest fileEntry
	if info, err := os.Stat(n.path); err == nil {
		own = fileEntry{Changed: info.ModTime(), Size: len(n.text()), Hash: newBlob([]byte(n.text())).hash}
	}
	n.Read(entryName, &newest)
	if own.Hash == newest.Hash {
		return
	}
	if own.Hash != "" && own.Changed.After(newest.Changed) {
		must(n.t, n.Write(entryName, own))
		n.Broadcast(n.t.Context())
		return
	}
	asker := Mirror{cfg: Config{Cluster: n}}
	for _, other := range n.Others() {
		if b, err := asker.fetch(n.t.Context(), other, newest.Hash, newest.Size, maxLegacyFile); err == nil {
			n.write(string(b.data))
			must(n.t, os.Chtimes(n.path, time.Time{}, newest.Changed))
			return
		}
	}
}

func TestMixedCluster(t *testing.T) {
	c := &cluster{t: t}
	old, a, b := c.addLegacy("ann bob cid"), c.addLegacy(""), c.addLegacy("")
	old.write("# ours\n" + old.text())
	c.expect("ann bob cid")

	a.partitioned = true
	old.write("# ours\n" + file("ann cid"))
	c.expect("ann cid")
	a.start() // upgraded while it missed a removal
	c.expect("ann cid")
	b.start()
	c.add("dan")
	c.expect("ann cid dan")
	if !strings.HasPrefix(old.text(), "# ours\n") {
		t.Errorf("the comment is lost: %q", old.text())
	}

	old.write(file("ann:staff cid"))
	c.expect("ann:staff cid")
	a.write(file("cid eve"))
	c.expect("cid eve")

	old.partitioned = true
	old.write(file("eve fay"))
	a.write(file("cid eve gus"))
	c.expect("cid eve gus")
	a.start()
	old.partitioned = false
	c.expect("eve fay gus")

	old.write("")
	c.expect("eve fay gus")
	c.addLegacy("hal")
	c.expect("eve fay gus hal")
}

func TestEditOfPartitionedLegacyNodeIsNotOverwritten(t *testing.T) {
	c := &cluster{t: t}
	author, _, a := c.addLegacy("ann bob"), c.addLegacy(""), c.add("")
	c.expect("ann bob")
	author.write(file("ann bob cid"))
	must(t, os.Chtimes(author.path, time.Time{}, time.Now().Add(time.Minute)))
	author.syncLegacy()
	author.partitioned = true
	a.write(file("bob"))
	c.expect("bob")
	author.partitioned = false
	c.expect("bob cid")
}
