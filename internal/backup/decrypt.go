// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/etcdops/etcdops/internal/disk"
)

// ageMagic is the first line of an age file. With age --armor, the file begins with armor.Header instead.
const ageMagic = "age-encryption.org/v1\n"

// decrypt returns the plaintext of an age file. Any other file is returned as it is.
func (r *Reader) decrypt(in *bufio.Reader, identityFile string) (*bufio.Reader, error) {
	var ciphertext io.Reader = in
	head, _ := in.Peek(len(armor.Header)) // a short file returns fewer bytes
	if string(head) == armor.Header {
		ciphertext = armor.NewReader(in)
	} else if !bytes.HasPrefix(head, []byte(ageMagic)) {
		return in, nil
	}
	r.addFormat("age")

	identities, err := readIdentities(identityFile)
	if err != nil {
		return nil, problem(ReasonNoKey, "the file is encrypted with age, but %w", err)
	}

	plaintext, err := age.Decrypt(ciphertext, identities...)
	if errors.Is(err, age.ErrIncorrectIdentity) {
		return nil, problem(ReasonNoKey, "the file is encrypted with age, but the identity file does not have its key")
	}
	return bufio.NewReaderSize(plaintext, readBufferSize), err
}

// readIdentities reads the private keys in an age identity file. Its errors leave out the parser's message, which
// can quote parts of a key, and the file's name, which is a key if one was pasted in its place.
func readIdentities(name string) ([]age.Identity, error) {
	if name == "" {
		return nil, errors.New("there is no key: set age_identity_file or --age-identity-file")
	}

	text, err := disk.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("the identity file cannot be read: %w", cmp.Or(errors.Unwrap(err), err))
	}

	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, errors.New("the identity file is invalid: use the file that age-keygen wrote")
	}
	return identities, nil
}
