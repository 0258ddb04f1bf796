/* SPDX-License-Identifier: Apache-2.0 */
/* The commands for expected deliveries. */
#include "client/cli/commands/cmd_stock.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
#define DELIVERY_ARGUMENTS \
    .arguments = {{"reference"}, {"sku_id"}, {"location_id"}, {"quantity", bind_moved_quantity}}
#define OPTION_AT {"location", "LOCATION", "without SKU: only the deliveries to this location", BIND("location_id")}

static const struct command rows[] = {
    {"delivery", "", 0, 0, "record when incoming stock is expected, and receive it",
     "A delivery is identified by a reference, such as a purchase order number, a SKU and a location.\n"
     "Its open units are part of the level's incoming. Its time gives availability checks and\n"
     "backorders a date, and souk hold create --preorder sells against it.\n",
     "  souk delivery put PO-771 MUG-RED berlin 40 --expected 2027-03-01\n"
     "  souk delivery receive PO-771\n",
     {{NULL, NULL, NULL}}, NULL},
    {"delivery put", "REFERENCE SKU LOCATION [QUANTITY]", 3, 4, "create a delivery, or change its quantity or time",
     "A new delivery needs QUANTITY and --expected. QUANTITY includes the units received so far.\n"
     "--lot and --serials name the units that a lower QUANTITY removes, or that --already-incoming adds.\n",
     "  souk delivery put PO-771 MUG-RED berlin 40 --expected 2027-03-01\n"
     "  souk delivery put PO-771 MUG-RED berlin --expected 2027-03-08      it is delayed\n",
     {{"expected", "TIME", "the time by which the units will be on hand, in UTC", BIND("expected_time", bind_time)},
      {"already-incoming", NULL, "the units are in incoming already, as after a transfer", BIND("already_incoming", bind_switch)},
      OPTIONS_TRACE(""), OPTION_REQUEST_ID},
     RPC("DeliveryService/UpsertDelivery", NULL, &delivery_put_view, DELIVERY_ARGUMENTS)},
    {"delivery receive", "REFERENCE [SKU LOCATION [QUANTITY]]", 1, 4, "move delivered units from incoming to on_hand",
     "Without QUANTITY, receives the units that --serials names, or else all open units of the delivery.\n"
     "Without SKU, receives those of the whole reference.\n",
     "  souk delivery receive PO-771 MUG-RED berlin 10\n  souk delivery receive PO-771 --location berlin\n",
     {OPTION_AT, {"allow-excess", NULL, "accept more units than are open", BIND("allow_excess", bind_switch)},
      OPTION_OCCURRED(""), OPTIONS_TRACE(""), OPTION_EXPIRES(""), OPTION_REQUEST_ID},
     RPC("DeliveryService/ReceiveDelivery", NULL, &delivery_end_view, DELIVERY_ARGUMENTS)},
    {"delivery cancel", "REFERENCE [SKU LOCATION]", 1, 3, "remove the open units of a delivery from incoming",
     "Without SKU, cancels the whole reference. Holds that wait for the units keep waiting.\n"
     "The units of a transfer are written off; souk stock move --reference takes them back instead.\n",
     "  souk delivery cancel PO-771 MUG-RED berlin\n  souk delivery cancel PO-771\n",
     {OPTION_AT, OPTION_REQUEST_ID},
     RPC("DeliveryService/CancelDelivery", NULL, &delivery_end_view,
         .arguments = {{"reference"}, {"sku_id"}, {"location_id"}})},
    {"delivery list", "[SKU]", 0, 1, "list the deliveries that have open units", NULL,
     "  souk delivery list MUG-RED\n  souk delivery list --reference PO-771 -o json\n",
     {{"location", "LOCATION", "only this location", BIND("location_id")},
      {"reference", "TEXT", "only this reference", BIND("reference")}, OPTION_LIMIT, OPTION_MAX_STALENESS},
     RPC_LIST("DeliveryService/ListDeliveries", "deliveries", &delivery_view, .arguments = {{"sku_id"}})},
};
/* clang-format on */

COMMAND_ROWS(delivery, rows);
