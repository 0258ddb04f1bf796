/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records what depends on the document and the stock in each SKU's history (shard/inventory/price_book.h): its
 * public offers, and its days of cover. The node that leads the metadata group prices the catalogue as a
 * visitor would see it, at once after a change of the document and then with pauses that keep it to 2% of the
 * time. It writes only what has changed.
 */
#ifndef SOUK_SERVER_SERVICE_PRICE_SAMPLER_H
#define SOUK_SERVER_SERVICE_PRICE_SAMPLER_H

struct service;

struct price_sampler *price_sampler_start(struct service *service);
/* After runtime_stop. */
void price_sampler_free(struct price_sampler *sampler);

#endif
