// SPDX-License-Identifier: Apache-2.0
import java.util.List;
import souk.client.Client;
import souk.client.ErrorReason;
import souk.client.SoukException;
import souk.v1.HoldOuterClass.CommitHoldRequest;
import souk.v1.HoldOuterClass.CreateHoldRequest;
import souk.v1.HoldOuterClass.HoldLine;
import souk.v1.Price.QuoteLine;
import souk.v1.Price.QuotePricesRequest;
import souk.v1.Recommend.RecommendRequest;
import souk.v1.Stock.ListStockLevelsRequest;
import souk.v1.Stock.StockStreamOpen;
import souk.v1.Stock.StockUpdate;
import souk.v1.Stock.WatchStockRequest;

/** The samples of docs/sdk.md: java Shop ADDRESS[,ADDRESS...] */
public final class Shop {
  static void checkout(String addresses) {
    try (var client = new Client(addresses)) {
      var picks = client.recommend(RecommendRequest.newBuilder().setPlacement("for-you").setVisitorId("v-19"));
      var sku = picks.getItems(0).getSkuId();
      var quote = client.quotePrices(QuotePricesRequest.newBuilder().setVisitorId("v-19").setForHold(true)
          .addLines(QuoteLine.newBuilder().setSkuId(sku).setQuantity(2)));
      var hold = client.createHold(CreateHoldRequest.newBuilder().setQuoteToken(quote.getQuoteToken())
          .addLines(HoldLine.newBuilder().setSkuId(sku).setQuantity(2))).getHold();
      client.commitHold(CommitHoldRequest.newBuilder().setHoldId(hold.getHoldId()));
      System.out.println("committed " + hold.getHoldId());
    }
  }

  static void warehouse(Client client) {
    var mug = StockUpdate.newBuilder().setSkuId("MUG").setLocationId("berlin");
    var movements = List.of(mug.setDelta(10).build(), mug.setDelta(-1).build());
    try (var sender = client.streamStockUpdates(StockStreamOpen.newBuilder().setSourceId("wms-berlin"))) {
      sender.send(movements.subList((int) sender.position(), movements.size()));
    }

    for (var level : client.listStockLevelsAll(ListStockLevelsRequest.newBuilder().setSkuId("MUG"))) {
      System.out.println(level.getLocationId() + " has " + level.getAvailable());
    }

    try (var watch = client.watchStock(WatchStockRequest.newBuilder().addSkuIds("MUG"))) {
      for (var message : watch) {
        if (!message.getResumeToken().isEmpty()) {
          System.out.println("resume after " + message.getResumeToken());
          break;
        }
      }
    }

    try {
      client.createHold(CreateHoldRequest.newBuilder()
          .addLines(HoldLine.newBuilder().setSkuId("MUG").setQuantity(1000)));
    } catch (SoukException error) {
      if (error.reason() != ErrorReason.INSUFFICIENT_STOCK) {
        throw error;
      }
      System.out.println("only " + error.metadata().get("lines[0].available") + " left");
    }
  }

  public static void main(String[] arguments) {
    checkout(arguments[0]);
    try (var client = new Client(arguments[0])) {
      warehouse(client);
    }
  }
}
