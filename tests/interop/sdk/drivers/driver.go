// SPDX-License-Identifier: Apache-2.0

// Drives the Go module; ../README.md has the protocol.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"math"
	"os"
	"reflect"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"souk"
	v1 "souk/v1"
)

type command struct {
	Op, Method, Addresses, Authority, Certificate, Key string
	APIKey                                             string        `json:"api_key"`
	Timeout                                            time.Duration `json:"timeout_ms"`
	Outage                                             time.Duration `json:"outage_ms"`
	Stall                                              time.Duration `json:"stall_ms"`
	After                                              time.Duration `json:"after_ms"`
	What                                               string
	Threads                                            int
	Twice, Marked                                      bool
	MaxCalls                                           uint `json:"max_calls"`
	Request                                            json.RawMessage
	Requests, Updates                                  []json.RawMessage
}

type object = map[string]any

var (
	client *souk.Client
	sender reflect.Value
	next   func() (reflect.Value, reflect.Value, bool)
)

func parse(pointer reflect.Type, text json.RawMessage) reflect.Value {
	message := reflect.New(pointer.Elem())
	if err := protojson.Unmarshal(text, message.Interface().(proto.Message)); err != nil {
		panic(err)
	}
	return message
}

func encode(value any) json.RawMessage {
	message, _ := value.(proto.Message)
	text, err := protojson.Marshal(message)
	if err != nil {
		panic(err)
	}
	return text
}

func failure(value reflect.Value) error {
	err, _ := value.Interface().(error)
	return err
}

// invoke calls a method of the client with the command's request, if it takes one.
func invoke(ctx context.Context, name string, c command) []reflect.Value {
	method := reflect.ValueOf(client).MethodByName(name)
	arguments := []reflect.Value{reflect.ValueOf(ctx)}
	if method.Type().NumIn() == 2 {
		arguments = append(arguments, parse(method.Type().In(1), c.Request))
	}
	if c.Twice {
		method.Call(arguments)
	}
	return method.Call(arguments)
}

func limit(milliseconds time.Duration) time.Duration {
	if milliseconds < 0 {
		return math.MaxInt64
	}
	return milliseconds * time.Millisecond
}

func connect(c command) (err error) {
	options := souk.Options{APIKey: c.APIKey, Timeout: limit(c.Timeout),
		OutageTimeout: limit(c.Outage), StallTimeout: limit(c.Stall), MaxCalls: c.MaxCalls}
	if c.Marked {
		options.DialOptions = []grpc.DialOption{grpc.WithUnaryInterceptor(func(ctx context.Context, method string,
			request, reply any, connection *grpc.ClientConn, proceed grpc.UnaryInvoker, more ...grpc.CallOption) error {
			return proceed(metadata.AppendToOutgoingContext(ctx, "marked", "yes"), method, request, reply, connection, more...)
		})}
	}
	if c.Authority != "" {
		if options.TLS, err = souk.LoadTLS(c.Authority, c.Certificate, c.Key); err != nil {
			return err
		}
	}
	client, err = souk.NewClient(c.Addresses, options)
	return err
}

func position() uint64 { return sender.MethodByName("Position").Call(nil)[0].Uint() }

func send(c command) (any, error) {
	method := sender.MethodByName("Send")
	var updates []reflect.Value
	for _, update := range c.Updates {
		updates = append(updates, parse(method.Type().In(0).Elem(), update))
	}
	out := method.Call(updates)
	result := out[0].Interface().(souk.SendResult)
	return object{"applied": result.Applied, "duplicates": result.Duplicates, "unverified": result.Unverified,
		"position": position()}, failure(out[1])
}

func sendTogether(c command) (any, error) {
	applied, failed := make([]any, c.Threads), make([]error, c.Threads)
	var group sync.WaitGroup
	for index := range c.Threads {
		group.Go(func() {
			result, err := send(c)
			applied[index], failed[index] = result.(object)["applied"], err
		})
	}
	group.Wait()
	return applied, errors.Join(failed...)
}

func drain(stream reflect.Value, c command) (all []any, _ error) {
	if send := stream.MethodByName("Send"); c.Requests != nil {
		for _, request := range c.Requests {
			send.Call([]reflect.Value{parse(send.Type().In(0), request)})
		}
		stream.MethodByName("CloseSend").Call(nil)
	}
	for {
		out := stream.MethodByName("Receive").Call(nil)
		if err := failure(out[1]); err == io.EOF {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		all = append(all, encode(out[0].Interface()))
	}
}

func run(ctx context.Context, c command) (any, error) {
	switch c.Op {
	case "connect":
		return nil, connect(c)
	case "close":
		var closed interface{ Close() } = client
		if c.What == "sender" {
			closed = sender.Interface().(interface{ Close() })
		}
		time.AfterFunc(c.After*time.Millisecond, closed.Close)
	case "start":
		go func() {
			limited, cancel := context.WithTimeout(context.Background(), c.After*time.Millisecond)
			defer cancel()
			client.GetSku(limited, &v1.GetSkuRequest{SkuId: "MUG"})
		}()
	case "call":
		if c.Timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, c.Timeout*time.Millisecond)
			defer cancel()
		}
		out := invoke(ctx, c.Method, c)
		return encode(out[0].Interface()), failure(out[1])
	case "all":
		var all []any
		for item, err := range invoke(ctx, c.Method+"All", c)[0].Seq2() {
			if failure(err) != nil {
				return nil, failure(err)
			}
			all = append(all, encode(item.Interface()))
		}
		return all, nil
	case "open":
		out := invoke(ctx, c.Method, c)
		if sender = out[0]; failure(out[1]) != nil {
			return nil, failure(out[1])
		}
		return position(), nil
	case "send":
		return send(c)
	case "send_together":
		return sendTogether(c)
	case "call_latin1":
		_, err := client.UpsertSku(ctx, &v1.UpsertSkuRequest{Sku: &v1.Sku{SkuId: "caf\xe9"}})
		err.(*souk.Error).Request = nil // it has no JSON form
		return nil, err
	case "send_latin1":
		return sender.Interface().(*souk.Sender[*v1.StockUpdate]).Send(&v1.StockUpdate{SkuId: "caf\xe9"})
	case "watch":
		next, _ = iter.Pull2(invoke(ctx, c.Method, c)[0].Seq2())
	case "next":
		message, err, _ := next()
		return encode(message.Interface()), failure(err)
	case "stream":
		return drain(invoke(ctx, c.Method, c)[0], c)
	}
	return nil, nil
}

func reply(result any, err error) object {
	var failed *souk.Error
	if err == nil {
		return object{"result": result}
	} else if !errors.As(err, &failed) {
		return object{"invalid": err.Error()}
	}
	failures := []object{}
	for _, each := range failed.Failures {
		failures = append(failures, object{"index": each.Index, "reason": string(each.Reason)})
	}
	return object{"error": object{"reason": string(failed.Reason), "code": int(failed.Code), "message": err.Error(),
		"typed": errors.Is(err, souk.ErrInsufficientStock), "metadata": failed.Metadata,
		"violations": failed.Violations, "outcome_unknown": failed.OutcomeUnknown,
		"request": encode(failed.Request), "response": result, "failures": failures}}
}

func main() {
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var c command
		if err := in.Decode(&c); err != nil {
			panic(err)
		}
		if err := json.NewEncoder(os.Stdout).Encode(reply(run(context.Background(), c))); err != nil {
			panic(err)
		}
	}
}
