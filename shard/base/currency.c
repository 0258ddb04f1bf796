/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/currency.h"

#include <string.h>

unsigned currency_decimals(const char *currency)
{
    static const struct {
        const char *codes;
        unsigned decimals;
    } exceptions[] = {
        {"BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF", 0},
        {"BHD IQD JOD KWD LYD OMR TND", 3},
        {"CLF UYW", 4},
    };
    for (size_t i = 0; i < sizeof exceptions / sizeof exceptions[0]; i++) {
        if (strstr(exceptions[i].codes, currency) != NULL) {
            return exceptions[i].decimals;
        }
    }
    return 2;
}
