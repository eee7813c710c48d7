package backup

import (
	"bufio"
	"encoding/json"
	"io"
)

// On request, a node begins its reply with keyringMagic and a line with a Keyring in JSON.
const keyringMagic = "weir-keyring\n"

// WriteKeyring writes the keyring that precedes the list of parts and the stream.
func WriteKeyring(w io.Writer, k *Keyring) error {
	if _, err := io.WriteString(w, keyringMagic); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(k)
}

// readKeyring reads the keyring if the stream begins with one. The size of the reader's buffer limits it.
func readKeyring(in *bufio.Reader) (*Keyring, error) {
	if begin, _ := in.Peek(len(keyringMagic)); string(begin) != keyringMagic { // the next read reports errors
		return nil, nil
	}
	_, _ = in.Discard(len(keyringMagic)) // they are buffered
	k := &Keyring{}
	if line, err := in.ReadSlice('\n'); err != nil || json.Unmarshal(line, k) != nil {
		return nil, ErrFormat
	}
	return k, nil
}
