// SPDX-License-Identifier: Apache-2.0

package souk

import (
	"crypto/rand"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	soukv1 "souk/v1"
)

// method is a row of the generated table. Its messages are nil, and only give their types.
type method struct {
	path                   string
	request, response      proto.Message
	key, keyList, failures protoreflect.Name
}

func uuid7() string {
	var random [10]byte
	rand.Read(random[:])
	random[0], random[2] = random[0]&0x0f|0x70, random[2]&0x3f|0x80
	now := time.Now().UnixMilli()
	return fmt.Sprintf("%08x-%04x-%x-%x-%x", now>>16, now&0xffff, random[:2], random[2:4], random[4:])
}

func field(message protoreflect.Message, name protoreflect.Name) protoreflect.FieldDescriptor {
	return message.Descriptor().Fields().ByName(name)
}

func text(message proto.Message, name protoreflect.Name) string {
	return message.ProtoReflect().Get(field(message.ProtoReflect(), name)).String()
}

func setText(message proto.Message, name protoreflect.Name, value string) {
	message.ProtoReflect().Set(field(message.ProtoReflect(), name), protoreflect.ValueOfString(value))
}

func elements(message proto.Message, name protoreflect.Name) []proto.Message {
	list := message.ProtoReflect().Get(field(message.ProtoReflect(), name)).List()
	found := make([]proto.Message, list.Len())
	for i := range found {
		found[i] = list.Get(i).Message().Interface()
	}
	return found
}

func empty(like proto.Message) proto.Message { return like.ProtoReflect().New().Interface() }

// copyOf keeps keys and tokens out of the caller's message, which may be nil.
func copyOf(message proto.Message) proto.Message {
	copied := empty(message)
	proto.Merge(copied, message)
	return copied
}

func (m *method) addKeys(request proto.Message) {
	holders := []proto.Message{request}
	if m.keyList != "" {
		holders = elements(request, m.keyList)
	}
	for _, holder := range holders {
		if m.key != "" && text(holder, m.key) == "" {
			setText(holder, m.key, uuid7())
		}
	}
}

func (m *method) checkItems(response proto.Message) *Error {
	if m.failures == "" {
		return nil
	}
	var failures []ItemFailure
	for index, result := range elements(response, m.failures) {
		if indexed, ok := result.(interface{ GetIndex() uint32 }); ok {
			index = int(indexed.GetIndex())
		}
		if status := result.(interface{ GetStatus() *soukv1.ItemStatus }).GetStatus(); status.GetCode() != 0 {
			failures = append(failures, itemFailure(index, status))
		}
	}
	if failures == nil {
		return nil
	}
	return itemsFailed(failures, response)
}
