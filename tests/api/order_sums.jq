# SPDX-License-Identifier: Apache-2.0
# What a journal or an export keeps of each order, from the slurped rows of souk export orders.
def units(field): map(field // 0) | add;
def mills(field): map(field // 0 | tonumber * 1000 | round) | add;

group_by([.hold_id, .sku_id])[]
| (.[0] | {hold_id, sku_id, state, order_number})
  + {granted: units(.granted), shipped: units(.shipped), cancelled: units(.cancelled), returned: units(.returned),
     total: mills(.line_total), refund: mills(.line_refund)}
