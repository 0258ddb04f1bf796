// SPDX-License-Identifier: Apache-2.0

// Checkout reserves a cart, then commits it: go run . HOST:PORT[,HOST:PORT...] SKU QUANTITY
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	_ "google.golang.org/grpc/health" // enables healthCheckConfig
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	soukv1 "checkout/souk/v1"
)

const timeout = 10 * time.Second

func connect(addresses string) (*grpc.ClientConn, error) {
	serviceConfig, err := os.ReadFile("../service_config.json")
	if err != nil {
		return nil, err
	}
	var state resolver.State
	for _, address := range strings.Split(addresses, ",") {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: address})
	}
	nodes := manual.NewBuilderWithScheme("souk")
	nodes.InitialState(state)
	return grpc.NewClient("souk:///cluster",
		grpc.WithResolvers(nodes),
		grpc.WithDefaultServiceConfig(string(serviceConfig)),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
}

// withReason describes a failed call by Souk's reason, such as INSUFFICIENT_STOCK.
func withReason(err error, trailer metadata.MD) error {
	reason := status.Code(err).String()
	if values := trailer.Get("souk-reason"); len(values) > 0 {
		reason = values[0]
	}
	return fmt.Errorf("%s: %s", reason, status.Convert(err).Message())
}

func checkout(ctx context.Context, holds soukv1.HoldServiceClient, line *soukv1.HoldLine) (string, error) {
	var trailer metadata.MD
	// gRPC retries with the same request, so its RequestId makes each write apply once.
	created, err := holds.CreateHold(ctx, &soukv1.CreateHoldRequest{
		RequestId:   rand.Text(),
		RequestTime: timestamppb.Now(),
		Lines:       []*soukv1.HoldLine{line},
	}, grpc.Trailer(&trailer))
	if err != nil {
		return "", withReason(err, trailer)
	}

	// Take the payment here. If it fails, call ReleaseHold or let the hold expire.

	_, err = holds.CommitHold(ctx, &soukv1.CommitHoldRequest{
		RequestId:   rand.Text(),
		RequestTime: timestamppb.Now(),
		HoldId:      created.Hold.HoldId,
	}, grpc.Trailer(&trailer))
	if err != nil {
		return "", withReason(err, trailer)
	}
	return created.Hold.HoldId, nil
}

func run(args []string) error {
	if len(args) != 3 {
		return errors.New("usage: checkout HOST:PORT[,HOST:PORT...] SKU QUANTITY")
	}
	quantity, err := strconv.ParseInt(args[2], 10, 64)
	if err != nil {
		return fmt.Errorf("QUANTITY: %w", err)
	}
	conn, err := connect(args[0])
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	line := &soukv1.HoldLine{SkuId: args[1], Quantity: quantity}
	holdID, err := checkout(ctx, soukv1.NewHoldServiceClient(conn), line)
	if err != nil {
		return err
	}
	fmt.Println("committed hold", holdID)
	return nil
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
