// SPDX-License-Identifier: Apache-2.0

// The samples of docs/sdk.md: shop ADDRESS[,ADDRESS...]
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"souk"
	v1 "souk/v1"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func checkout(ctx context.Context, addresses string) *souk.Client {
	client := must(souk.NewClient(addresses, souk.Options{}))
	picks := must(client.Recommend(ctx, &v1.RecommendRequest{
		Placement: "for-you", Actor: &v1.RecommendRequest_VisitorId{VisitorId: "v-19"}}))
	sku := picks.Items[0].SkuId
	quote := must(client.QuotePrices(ctx, &v1.QuotePricesRequest{
		Lines: []*v1.QuoteLine{{SkuId: sku, Quantity: 2}}, ForHold: true,
		Actor: &v1.QuotePricesRequest_VisitorId{VisitorId: "v-19"}}))
	hold := must(client.CreateHold(ctx, &v1.CreateHoldRequest{
		Lines: []*v1.HoldLine{{SkuId: sku, Quantity: 2}}, QuoteToken: quote.QuoteToken})).Hold
	must(client.CommitHold(ctx, &v1.CommitHoldRequest{HoldId: hold.HoldId}))
	fmt.Println("committed", hold.HoldId)
	return client
}

func warehouse(ctx context.Context, client *souk.Client) {
	movements := []*v1.StockUpdate{
		{SkuId: "MUG", LocationId: "berlin", Change: &v1.StockUpdate_Delta{Delta: 10}},
		{SkuId: "MUG", LocationId: "berlin", Change: &v1.StockUpdate_Delta{Delta: -1}},
	}
	sender := must(client.StreamStockUpdates(ctx, &v1.StockStreamOpen{SourceId: "wms-berlin"}))
	defer sender.Close()
	must(sender.Send(movements[sender.Position():]...))

	for level, err := range client.ListStockLevelsAll(ctx, &v1.ListStockLevelsRequest{SkuId: "MUG"}) {
		fmt.Println(must(level, err).LocationId, "has", level.Available)
	}

	for message, err := range client.WatchStock(ctx, &v1.WatchStockRequest{SkuIds: []string{"MUG"}}) {
		if must(message, err).ResumeToken != "" {
			fmt.Println("resume after", message.ResumeToken)
			break
		}
	}

	hold, err := client.CreateHold(ctx, &v1.CreateHoldRequest{Lines: []*v1.HoldLine{{SkuId: "MUG", Quantity: 1000}}})
	var failed *souk.Error
	if errors.Is(err, souk.ErrInsufficientStock) && errors.As(err, &failed) {
		fmt.Println("only", failed.Metadata["lines[0].available"], "left")
	} else {
		must(hold, err)
	}
}

func main() {
	client := checkout(context.Background(), os.Args[1])
	defer client.Close()
	warehouse(context.Background(), client)
}
