// Package wire has the messages and the framing of docs/internals/protocols/chubby.md.
package wire

//go:generate protoc -I../../../../src/wire/chubby --go_out=paths=source_relative,Mchubby.proto=./wire:. chubby.proto

import (
	"encoding/binary"
	"errors"
	"io"

	"google.golang.org/protobuf/proto"
)

const frameBytesMax = 64 << 20

var errForeign = errors.New("the answer is not in the protocol of the lock service")

// Append appends the frame of a message. All strings in the message must be valid UTF-8.
func Append(out []byte, message proto.Message) []byte {
	start := len(out)
	out, err := proto.MarshalOptions{}.MarshalAppend(append(out, 0, 0, 0, 0), message)
	if err != nil {
		panic(err)
	}
	binary.BigEndian.PutUint32(out[start:], uint32(len(out)-start-4))
	return out
}

// Read reads one frame into the message.
func Read(in io.Reader, message proto.Message) error {
	var header [4]byte
	if _, err := io.ReadFull(in, header[:]); err != nil {
		return err
	}
	length := binary.BigEndian.Uint32(header[:])
	if length > frameBytesMax {
		return errForeign
	}
	frame := make([]byte, length)
	if _, err := io.ReadFull(in, frame); err != nil {
		return err
	}
	if proto.Unmarshal(frame, message) != nil {
		return errForeign
	}
	return nil
}
