package expiry

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
)

// The file is one block: padded JSON and its checksum. It is overwritten in place, which needs no free space.
const (
	fileName = "clock"
	bodySize = 4096 - len("01234567\n")
)

func seal(body []byte) []byte {
	padded := fmt.Appendf(nil, "%-*s", bodySize, body)
	return fmt.Appendf(padded, "%08x\n", crc32.ChecksumIEEE(padded))
}

func load(folder *data.Folder) (c trusted.Clock, err error) {
	contents, err := folder.Read(fileName)
	if err != nil {
		return c, err
	}
	body := contents[:min(len(contents), bodySize)]
	if string(seal(body)) != string(contents) {
		return c, errors.New("the file is damaged")
	}
	err = json.Unmarshal(body, &c)
	return c, err
}

func save(folder *data.Folder, c trusted.Clock, sync bool) error {
	body, err := json.Marshal(c)
	if err != nil {
		return err
	}
	contents := seal(body)
	file, err := folder.OpenFile(fileName, os.O_WRONLY)
	if err != nil {
		return folder.Write(fileName, contents)
	}
	_, err = file.Write(contents)
	err = errors.Join(err, file.Truncate(int64(len(contents))))
	if sync {
		err = errors.Join(err, file.Sync())
	}
	return errors.Join(err, file.Close())
}
