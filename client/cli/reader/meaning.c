/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/meaning.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/text.h"
#include "client/cli/reader/transform.h"
#include "shard/base/hash.h"

/* Which values of a column may change the meaning of their row. */
enum meaning_test {
    MEANING_UNLISTED,        /* all but the listed words */
    MEANING_UNLISTED_WORD,   /* likewise, but no number does */
    MEANING_UNLISTED_STATUS, /* likewise, but no description of a level does */
    MEANING_LISTED,
    MEANING_MENTIONED, /* those with a listed part, as for schema_mentions */
    MEANING_TELLING,   /* the listed words, even if an earlier rule fits the column */
    MEANING_OTHER_QUANTITY, /* all but the row's quantity */
    MEANING_DATE,
    MEANING_FUTURE_DATE,
};

/* Which of those are known to change it. They refuse the row, and the others warn. */
enum meaning_certainty {
    KNOWN_ALL,
    KNOWN_WORDS, /* those with one of the known words */
    KNOWN_PARTS, /* those with a known part, as for schema_mentions */
    KNOWN_FLAGS, /* likewise, and a yes, an amount, a date or one of the rule's names */
};

struct meaning_known {
    enum meaning_certainty certainty;
    const char *words; /* may be NULL */
};

enum meaning_verdict {
    MEANING_NEUTRAL,
    MEANING_UNKNOWN,
    MEANING_CHANGED,
};

struct meaning {
    const char *kinds;
    const char *names;  /* for schema_mentions */
    const char *except; /* likewise */
    enum meaning_test test;
    const char *words;
    const char *effect; /* follows "may" in the message */
    const char *field;  /* that could take the column; may be NULL */
    bool open_only;     /* the rule is void if that field has a column */
    struct meaning_known known;
};

/* clang-format off */
#define MEANING_NO "0|no|n|false|f|off|none|nein|non"
#define MEANING_YES "1|yes|y|true|t|x|on|ja|oui"
#define MEANING_ACTIVE MEANING_YES "|a|active|enabled|ok|valid|approved|released|published|publish|live|current|new|" \
    "normal|standard|regular|default|updated|changed|unchanged|aktiv|actif|activo|freigegeben"
#define MEANING_SELLABLE "available|avail|in_stock|on_hand|sellable|saleable|salable|for_sale|unrestricted|unrestricted_use|" \
    "good|free|passed|pass|accepted|counted|stocked|low|low_stock|limited|high|overstock|reorder|out|out_of_stock|sold_out|" \
    "backorder|on_backorder|preorder|discontinued|inactive|disabled|draft|archived|clearance|used|refurbished|" \
    "frei|frei_verwendbar|verfügbar|lieferbar|auf_lager|disponible|en_stock|" MEANING_ACTIVE
#define MEANING_DAMAGED "damaged|damage|defective|defect|broken|faulty|scrap|scrapped|spoiled|expired|rejected|failed|" \
    "unsellable|unsaleable|beschädigt|defekt|abgelaufen|endommagé|dañado"
#define MEANING_QUARANTINED "quarantine|quarantined|in_quarantine|qc|qa|qc_hold|qa_hold|quality_hold|quality_control|" \
    "quality_inspection|inspection|in_inspection|hold|on_hold|blocked|locked|restricted|recall|recalled|not_for_sale|" \
    "not_sellable|non_sellable|gesperrt|sperrbestand|quarantäne|qualitätsprüfung|quarantaine|bloqué|cuarentena|bloqueado"
#define MEANING_TRANSIT "in_transit|transit|incoming|inbound|on_order|unterwegs"
#define MEANING_UNSELLABLE MEANING_DAMAGED "|" MEANING_QUARANTINED
#define MEANING_SET_ASIDE MEANING_UNSELLABLE "|" MEANING_TRANSIT "|reserved|allocated"
#define MEANING_NOT_FOR_SALE MEANING_SET_ASIDE "|not_available|unavailable"
#define MEANING_EXPECTED "open|ordered|placed|issued|sent|submitted|confirmed|acknowledged|accepted|expected|scheduled|" \
    "pending|processing|in_progress|in_production|shipped|dispatched|delayed|late|overdue|on_time|backordered|purchase|" \
    "purchase_order|awaiting_delivery|pending_receipt|not_received|offen|bestellt|bestätigt|" MEANING_TRANSIT "|" MEANING_ACTIVE
#define MEANING_PARTIAL "partial|partially_received|partly_received|part_received|partially_delivered|teilgeliefert"
#define MEANING_ENDED "cancelled|canceled|cancel|void|voided|rejected|declined|deleted|draft|rfq|quote|quotation|" \
    "pending_approval|awaiting_approval|closed|complete|completed|done|received|fully_received|delivered|storniert|entwurf|" \
    "geliefert|abgeschlossen|annulé|annulée|brouillon|cancelado"
#define MEANING_EVERYONE MEANING_NO "|all|any|everyone|all_groups|all_customers|all_websites|all_stores|all_channels|public|" \
    "general|default|standard|retail|base|global|alle"
#define MEANING_LEVEL_WORDS MEANING_SELLABLE "|stock|inventory|level|order|re|restock|replenish|replenishment|refill|soon|now|" \
    "needed|needs|need|required|due|running|very|almost|nearly|below|above|under|over|at|of|to|in|min|minimum|max|maximum|" \
    "point|safety|target|critical|critically|medium|healthy|sufficient|adequate|plenty|excess|surplus|overstocked|understocked|" \
    "well|few|left|last|only|slow|fast|moving|mover|selling|best|seller|bestseller|seasonal|sale|item|items|units|nachbestellen|knapp"
#define MEANING_PACKS "case|cases|cs|carton|cartons|ctn|box|boxes|pallet|pallets|crate|crates|dozen|dz|master_case|inner_pack|karton|palette"
#define MEANING_DECREASES "subtract|sub|minus|decrease|decrement|deduct|reduce|remove|write_off|abgang"

/* Parts of values. */
#define MEANING_NO_PRICE " discount| percent| pct | off $| markup| markdown| surcharge| rebate| reduction| formula| relative|" \
    " multipl| factor| margin| increase| decrease|rabatt|prozent| remise|aufschlag"
#define MEANING_BUYERS " wholesale| dealer| reseller|^ trade | b2b | b2 b | member| staff | employee| contract"
#define MEANING_OTHER_PRICE MEANING_NO_PRICE "|" MEANING_BUYERS "| cost | purchase| tier| volume | bulk "
#define MEANING_OTHER_AMOUNT MEANING_OTHER_PRICE "| promo| special | msrp | rrp | map $| fee $| deposit| coupon"

/* Parts of names. */
#define MEANING_OF_PEOPLE " by | user| approver| author| manager"
#define MEANING_DESCRIPTIVE MEANING_OF_GOODS "|" MEANING_OF_PEOPLE "| name| title| desc| note| comment| remark| reason| tag| label|" \
    " collection| department| colo| last | previous| old | suggest| recommend| shipping|bezeichnung"
#define MEANING_ROW_ACTION "^ op $|^ operation $|^ action $| change type| op type| event type| sync action"
#define MEANING_OPERATION " op $| operation| action| mode | direction| sign | movement| adjust| transaction| change type| update type"
#define MEANING_STATUS "status| state | statut| estado| stato |zustand|disposition| condition | stage "
#define MEANING_OF_GOODS " product| item | article| artikel| sku | material| waren| categor| brand| tax| vat | supplier| vendor|" \
    " sync| record | event| weight| dimension"
#define MEANING_OF_RECORD "creat|updat|modif|chang|export|import|sync|generat|check|observ|scrap|seen|stamp| as of |erstellt|ändert|" \
    "^ date $|^ time $|^ datum $|^ stand $|^ ts $| event| occurred| sent "
#define MEANING_END " end | ends | ende |enddat| until | till | thru | through | expir| closes | valid to | bis "
#define MEANING_DELETED "mean that the row was deleted"
#define MEANING_QUANTITIES "stock|lots|deliveries|counts"

#define MEANING_REFUSES {KNOWN_ALL, NULL}
#define MEANING_WARNS {KNOWN_WORDS, NULL}
#define MEANING_IF_SET {KNOWN_FLAGS, NULL}

/* A column gets the first rule that fits its name, and every telling one that does. */
static const struct meaning meanings[] = {
    {"prices|kits|movements|adjustments|allotments|" MEANING_QUANTITIES, " delet| del flag| del ind|^ removed $| is removed| tombstone|lösch|loesch",
     MEANING_OF_PEOPLE "| can | allow| deletable", MEANING_UNLISTED, MEANING_NO, MEANING_DELETED, "remove", false,
     {KNOWN_FLAGS, "^ d $|^ l $" /* SAP's deletion indicator is L */}},
    {"catalog", " price type|pricetype| price kind| price mode| price method| pricing| compute price| amount type| value type| adjustment|"
     "preisart| customer group| price group| price level| price list|kundengruppe", NULL, MEANING_MENTIONED, MEANING_OTHER_PRICE,
     "make the amount something other than the base price", NULL, false, MEANING_REFUSES},
    {"catalog", " is percent", NULL, MEANING_LISTED, MEANING_YES, "make the amount something other than the base price", NULL, false,
     MEANING_REFUSES},
    {"codes", " limit| max| remaining| left ", NULL, MEANING_UNLISTED, "1", "allow another number of uses than one", NULL, false,
     MEANING_REFUSES},
    {"codes", MEANING_STATUS "| active | enabled |^ valid $", NULL, MEANING_UNLISTED, MEANING_ACTIVE "|unused|open|available|issued|sent",
     "mean that the code is not valid", NULL, false, MEANING_REFUSES},
    {"codes", " used | uses | usage| redeem| redempt| revoked| disabled| delet| cancel| expir| end | ends | until | to $| start| from |"
     " customer| email| amount| value| balance| percent| discount $| promotion| min", NULL, MEANING_UNLISTED, MEANING_NO,
     "give the code other terms than those of its promotion", NULL, false, MEANING_REFUSES},
    {"kits", " optional| alternat| substitut| choice| option group| inactive| obsolete", NULL, MEANING_UNLISTED, MEANING_NO,
     "mean that the kit does not always have the part", NULL, false, MEANING_IF_SET},
    {"kits", " required $| mandatory| included $| active $| default $", NULL, MEANING_LISTED, MEANING_NO,
     "mean that the kit does not always have the part", NULL, false, MEANING_REFUSES},

    {"prices", " start| begin| since | effective date|^ effective $| valid from| from date| date from| launch| release", NULL,
     MEANING_FUTURE_DATE, NULL, "delay the price", "start_time", true, MEANING_REFUSES},
    {"prices", MEANING_END, NULL,
     MEANING_UNLISTED, MEANING_NO "|never|open|9999-12-31|31.12.9999|12/31/9999", "end the price", "end_time", true, MEANING_IF_SET},
    {"prices", "discount| percent| pct | off |rabatt|remise|reduction|surcharge", " tax| vat | margin| max| group| allow|able ",
     MEANING_UNLISTED, MEANING_NO "|fixed|fixed_price", "make the amount a discount, or reduce it", NULL, false, MEANING_IF_SET},
    {"prices", "customer|kunde| client| price level|pricelist| list name| list code",
     MEANING_OF_GOODS "|" MEANING_OF_PEOPLE "| url| rating| review| note| comment| desc",
     MEANING_UNLISTED, MEANING_EVERYONE, "limit the price to some buyers", "price_list", false, MEANING_REFUSES},
    {"prices", " group|gruppe| segment| member| role | account| company| contract| audience| channel|"
     " market $| market id| market code| country| region| zone | website| store | shop | price code", MEANING_OF_GOODS "| by | manager| origin| url",
     MEANING_UNLISTED, MEANING_EVERYONE, "limit the price to some buyers", "price_list", false,
     /* "Staff picks" and "Trade books" are groups of goods. */
     {KNOWN_PARTS, " wholesale| dealer| reseller|^ trade $| b2b | b2 b | member $| members | staff $| employee| contract $| customers $"}},
    {"prices", "type | typ | kind | method | mode ", MEANING_OF_GOODS "|pric|preis| amount| value| adjust| calc| rule| rate| condition| change| operation| action",
     MEANING_MENTIONED, MEANING_OTHER_AMOUNT,
     "make the amount something other than a price", NULL, false, MEANING_REFUSES},
    {"prices", "type | typ | kind | method | mode | calculation| compute | operation | action |preisart", MEANING_OF_GOODS "| customer| list ",
     MEANING_UNLISTED, "fixed|fixed_price|fix|absolute|amount|price|unit_price|list|list_price|base|base_price|retail|sale|sales|sales_price|"
     "net|gross|simple|variable|variation|variant|product|set|add|insert|update|upsert|festpreis|" MEANING_ACTIVE,
     "make the amount something other than a price", NULL, false, {KNOWN_PARTS, MEANING_OTHER_AMOUNT}},
    {"prices", MEANING_STATUS "| active | enabled | approved |^ valid $| aktiv ", MEANING_OF_GOODS "|" MEANING_OF_PEOPLE "| stock| from | to | date| at $| on $",
     MEANING_UNLISTED, MEANING_ACTIVE, "mean that the price does not apply", NULL, false,
     {KNOWN_WORDS, MEANING_NO "|" MEANING_ENDED "|expired|inactive|disabled|archived"}},
    {"prices", " inactive | disabled | cancel| archived | draft ", NULL, MEANING_UNLISTED, MEANING_NO,
     "mean that the price does not apply", "remove", false, MEANING_IF_SET},
    {"prices", "^ per $| per $| price unit| pricing unit| price basis| price q| per q| base q|preiseinheit|^ pe $", NULL,
     MEANING_UNLISTED, "0|1|" SCHEMA_EACH, "make it the price of several units", "unit", false, {KNOWN_FLAGS, MEANING_PACKS "| kg $"}},
    {"prices", " tier| scale| break|staffel| threshold| moq | min $| minimum $| min order| minimum order| min q| from q| qty from",
     " stock| inventory| unit $|einheit| price $|able ", MEANING_UNLISTED, "1|" MEANING_EVERYONE,
     "limit the price to a quantity", "min_quantity", true, {KNOWN_FLAGS, MEANING_BUYERS}},
    {"prices", " qty| quantit|menge| units $",
     " stock| hand| available| sold| inventory| pack| case| unit $|einheit| price $", MEANING_UNLISTED, "1|" MEANING_EVERYONE,
     "limit the price to a quantity", "min_quantity", true, MEANING_WARNS},
    {"prices|" MEANING_QUANTITIES, " unit $| uom | uo m |^ um $|^ u m $|^ me $| measure| unit code| unit name|einheit| unité| unidad",
     " weight| dimension| length| volume| size| business| per | base | handling| storage| keeping|gewicht",
     MEANING_UNLISTED_WORD, SCHEMA_EACH, "be the unit of the row's numbers", "unit", true, {KNOWN_WORDS, MEANING_PACKS}},
    {"prices", "^", MEANING_OF_RECORD "| approv| reviewed", MEANING_DATE, NULL, "limit the price to a period", "end_time", true,
     MEANING_WARNS},

    {"deliveries", MEANING_STATUS, MEANING_OF_GOODS "| pay| invoic| bill| ship to| address", MEANING_UNLISTED,
     MEANING_EXPECTED, "mean that the units will not come", "status", true, {KNOWN_WORDS, MEANING_ENDED "|" MEANING_PARTIAL}},
    {"deliveries", MEANING_STATUS "|type | kind ", MEANING_OF_GOODS "| pay| invoic| bill| approv", MEANING_LISTED,
     MEANING_ENDED "|return|return_to_vendor|rtv|credit|dropship|blanket|forecast|outbound", "mean that the units will not come", "status", false,
     MEANING_REFUSES},
    {"deliveries", " cancel| void| closed | complete| draft | rejected |storn", " cancel date| after | by ",
     MEANING_UNLISTED, MEANING_NO, "mean that units will not come", "status", false, MEANING_IF_SET},
    {"deliveries", " approved $| confirmed $| active $|^ is open $", NULL, MEANING_LISTED, MEANING_NO,
     "mean that the units will not come", "status", false, MEANING_REFUSES},
    {"deliveries", " outstanding| remaining| open q| qty open| quantity open|^ open $| balance $| offen|restmenge", " amount| value| days",
     MEANING_OTHER_QUANTITY, "yes|y|true", "mean that units have arrived", "received", true, MEANING_IF_SET},
    {"deliveries", "received| rcvd | recd | recv| delivered| arrived| receipt q| grn | gr q| qty gr | goods receipt $| goods in | receipted| put away| putaway| accepted q| qty accepted|"
     " booked in| fulfilled|wareneingang|geliefert|erhalten| reçu| recibid", " by | to ",
     MEANING_UNLISTED, MEANING_NO, "mean that units have arrived", "received", true, MEANING_IF_SET},

    {"stock|lots", MEANING_STATUS "| stock type| inventory type|bestandsart", MEANING_OF_GOODS "|^ state $| location| warehouse| store| count | date| reorder| by | updated| changed",
     MEANING_UNLISTED_STATUS, MEANING_SELLABLE "|finished_goods|finished|own|owned|stock|inventory", "mean that the units are not for sale", "status", true,
     {KNOWN_WORDS, MEANING_NOT_FOR_SALE}},
    {"stock|lots|counts", "quarant| blocked| damage| defect| broken| expired | hold | qc | qa | inspection $| unsellable| non sellable| not sellable|"
     " unavailable| recall| restricted|sperr", " date| by | status| result| passed| age ", MEANING_UNLISTED, MEANING_NO "|ok|pass|passed|released",
     "count units that are not for sale", "quality_control", false, MEANING_IF_SET},
    {"stock|lots|counts", " sellable $| saleable $| salable $| for sale $| released $| usable $| passed $", NULL, MEANING_LISTED, MEANING_NO,
     "mean that the units are not for sale", "status", false, MEANING_REFUSES},
    {"stock|lots|counts", MEANING_STATUS "|type | kind | group | bucket| stock categor| quality| grade| result| zone | area | bin | availability", " sync",
     MEANING_LISTED, MEANING_SET_ASIDE "|delta|adjustment", "mean that the units are not for sale", "status", false, MEANING_REFUSES},
    {"movements|adjustments", MEANING_STATUS "| stock type", " sync", MEANING_LISTED, MEANING_UNSELLABLE "|" MEANING_TRANSIT,
     "mean that the units are not for sale", "bucket", true, MEANING_REFUSES},
    {"stock|lots", MEANING_END, NULL, MEANING_DATE, NULL, "be the lot's expiry", "expire_time", true, MEANING_REFUSES},
    {"lots", "^", MEANING_OF_RECORD "| rec| manuf| mfg| mfd| prod| made| pack| arriv| deliver| count| harvest|herstell|eingang",
     MEANING_DATE, NULL, "be the lot's expiry", "expire_time", true, MEANING_WARNS},
    {"stock", "^", MEANING_OF_RECORD "| eta | next | restock| deliver| arriv| expected| count", MEANING_FUTURE_DATE, NULL,
     "be the lot's expiry", "expire_time", true, MEANING_WARNS},

    {"prices|kits|movements|adjustments|allotments|" MEANING_QUANTITIES, "^", MEANING_DESCRIPTIVE, MEANING_TELLING, "delete|deleted",
     MEANING_DELETED, NULL, false, MEANING_REFUSES},
    {"prices|kits|movements|" MEANING_QUANTITIES, MEANING_ROW_ACTION, NULL, MEANING_TELLING, "d|del|delete|deleted", MEANING_DELETED, NULL, false,
     MEANING_REFUSES},
    {"catalog|products", MEANING_ROW_ACTION, NULL, MEANING_TELLING, "delete|deleted", MEANING_DELETED, NULL, false, MEANING_REFUSES},
    {"prices", "^", MEANING_DESCRIPTIVE "| margin", MEANING_TELLING, "%|percent|percentage|percent_off|amount_off|discount|markup|surcharge|rabatt|prozent",
     "make the amount something other than a price", NULL, false, MEANING_REFUSES},
    {"stock|lots|counts", MEANING_OPERATION, MEANING_DESCRIPTIVE, MEANING_TELLING,
     MEANING_DECREASES "|delta|relative|zugang|add|plus|in|out|issue|receipt|receive|sale|return|adjust",
     "make the quantity a change instead of a level", NULL, false, MEANING_REFUSES},
    {"stock|lots|counts", "^", MEANING_DESCRIPTIVE "| trend", MEANING_TELLING, MEANING_DECREASES "|increase|increment|delta|relative|zugang",
     "make the quantity a change instead of a level", NULL, false, {KNOWN_WORDS, "subtract|deduct|decrease|decrement|increase|increment"}},
    {"movements|adjustments", MEANING_OPERATION "|^ type $", MEANING_DESCRIPTIVE, MEANING_TELLING, MEANING_DECREASES "|out|outbound|issue",
     "make the quantity a decrease", "delta", false, MEANING_REFUSES},
    {"kits|movements|adjustments|" MEANING_QUANTITIES, " counted | count in| qty | quantity |^ per $| basis",
     MEANING_DESCRIPTIVE, MEANING_TELLING, MEANING_PACKS, "be the unit of the row's numbers", "unit", true, MEANING_REFUSES},
    {"kits|movements|adjustments|" MEANING_QUANTITIES, " pack| pkg| container|verpackung|gebinde",
     MEANING_DESCRIPTIVE, MEANING_TELLING, MEANING_PACKS, "be the unit of the row's numbers", "unit", true,
     {KNOWN_WORDS, "case|cases|cs|pallet|pallets|dozen" /* a box or a carton may hold one */}},
    {"stock|lots", "^", MEANING_DESCRIPTIVE, MEANING_TELLING, "damaged|defective|expired|quarantine|quarantined|recalled|unsellable|not_for_sale|gesperrt",
     "mean that the units are not for sale", "status", false, MEANING_REFUSES},
    {"deliveries", "^", MEANING_DESCRIPTIVE "| pay| invoic| bill", MEANING_TELLING, "cancelled|canceled|void|voided|storniert",
     "mean that the units will not come", "status", false, MEANING_REFUSES},
    {"kits", "^", MEANING_DESCRIPTIVE, MEANING_TELLING, "optional|alternative|alternate|substitute|add_on",
     "mean that the kit does not always have the part", NULL, false, MEANING_REFUSES},
};

static const struct {
    const char *kinds;
    const char *words;
    enum row_condition condition;
    const char *needs; /* a field without which the word says too little; may be NULL */
} meaning_statuses[] = {
    {"stock|lots", MEANING_SELLABLE, ROW_USUAL, NULL},
    {"stock|lots", MEANING_DAMAGED, ROW_DAMAGED, NULL},
    {"stock|lots", MEANING_QUARANTINED, ROW_QUARANTINED, NULL},
    {"stock|lots", MEANING_TRANSIT, ROW_IN_TRANSIT, NULL},
    {"deliveries", MEANING_EXPECTED, ROW_USUAL, NULL},
    {"deliveries", MEANING_PARTIAL, ROW_USUAL, "received"},
    {"deliveries", MEANING_ENDED, ROW_NOT_EXPECTED, NULL},
};
/* clang-format on */

enum {
    MEANING_TELLING_BYTES_MAX = 24,
    MEANING_RULES = sizeof meanings / sizeof meanings[0],
    MEANING_STATUSES = sizeof meaning_statuses / sizeof meaning_statuses[0],
};

/* Returns whether the verdict on a text is known. Otherwise the caller stores it in `*out`. */
static bool meaning_recall(struct mapping *mapping, const char *text, uint64_t question,
                           struct mapping_memo **out)
{
    uint64_t hash = hash64(slice_from_string(text), question);
    *out = &mapping->memos[hash % MAPPING_MEMO_SLOTS];
    bool known = (*out)->hash == hash;
    (*out)->hash = hash;
    return known;
}

/* Returns the rules that fit a column's name, as bits. */
static uint64_t meaning_rules_of(struct mapping *mapping, const char *name)
{
    _Static_assert(MEANING_RULES < 64, "a verdict has a bit for each rule");
    struct mapping_memo *memo;
    char words[SCHEMA_WORDS_BYTES];
    if (!meaning_recall(mapping, name, MEANING_RULES, &memo)) {
        schema_words(name, words);
        memo->verdict = 0;
        for (size_t i = 0; i < MEANING_RULES; i++) {
            bool fits = schema_listed(meanings[i].kinds, mapping->schema->kind) &&
                        schema_mentions(words, meanings[i].names) &&
                        !schema_mentions(words, meanings[i].except);
            memo->verdict |= (uint64_t)fits << i;
        }
    }
    return memo->verdict;
}

static bool meaning_is_about(const struct meaning *rule, const char *field)
{
    return rule->field != NULL && strcmp(rule->field, field) == 0;
}

static bool meaning_is_void(const struct mapping *mapping, const struct meaning *rule)
{
    return (rule->open_only && mapping_feeds(mapping, rule->field)) ||
           (meaning_is_about(rule, "expire_time") && !mapping_feeds(mapping, "lot"));
}

static void meaning_bind_column(struct mapping *mapping, int column)
{
    const uint64_t fitting = meaning_rules_of(mapping, mapping->names[column]);
    uint64_t rules = 0;
    for (size_t i = 0; fitting >> i != 0; i++) {
        if ((fitting >> i & 1) != 0 &&
            (rules == 0 || meanings[i].test == MEANING_TELLING) &&
            !meaning_is_void(mapping, &meanings[i])) {
            rules |= UINT64_C(1) << i;
        }
    }
    if (rules != 0) {
        mapping->doubts[mapping->doubt_count++] = (struct mapping_doubt){rules, column};
    }
}

void meaning_bind(struct mapping *mapping)
{
    mapping->doubt_count = 0;
    mapping->has_status = mapping_feeds(mapping, "status") &&
                          schema_listed(MEANING_QUANTITIES, mapping->schema->kind);
    /* The columns of a vendor's format are known. */
    if (mapping->vendor != NULL) {
        return;
    }
    for (size_t column = 0; column < mapping->count; column++) {
        if (mapping->uses[column] == NULL) {
            meaning_bind_column(mapping, (int)column);
        }
    }
    /* No option has asked for these attributes. */
    for (size_t i = 0; i < mapping->attribute_count; i++) {
        const int column = mapping->attributes[i].columns[0];
        if (mapping->attributes[i].attribute == NULL &&
            (mapping->transform == NULL ||
             !transform_consults(mapping->transform, mapping->names[column]))) {
            meaning_bind_column(mapping, column);
        }
    }
}

/* Returns "" for a cell without a value, and one spelling for the numbers 0 and 1. Drops a remark in brackets. */
static const char *meaning_word(struct row *row, const char *cell)
{
    const char *rest = cell + (cell[0] == '1');
    if (cell[strspn(cell, " -*[]{}")] == '\0' ||
        schema_listed("null|n/a|0000-00-00", cell) || strcmp(cell, "\\N") == 0) {
        return "";
    }
    if (cell[strspn(cell, "0.,% ")] == '\0' && strcmp(cell, "%") != 0) {
        return "0";
    }
    if (rest != cell && (*rest == '.' || *rest == ',') &&
        rest[1 + strspn(rest + 1, "0")] == '\0') {
        return "1";
    }
    const char *remark = strstr(cell, " [");
    return remark != NULL
               ? row_trim(row->scratch, slice_of(cell, (size_t)(remark - cell)))
               : cell;
}

/* A long number is more likely a code than Unix time. */
static bool meaning_is_date_after(const char *word, int64_t after_ms)
{
    size_t digits = strspn(word, "0123456789");
    if (word[digits] == '\0' && (digits != 8 || strncmp(word, "20", 2) != 0)) {
        return false;
    }
    for (unsigned order = NOTATION_DAY_FIRST; order <= NOTATION_MONTH_FIRST; order *= 2) {
        struct notation notation = {.stated = order};
        int64_t time_ms = 0;
        if ((notation_time(&notation, word, &time_ms) == NOTATION_OK ||
             (strchr(word, '/') != NULL &&
              notation_month_end(&notation, word, &time_ms))) &&
            time_ms > after_ms) {
            return true;
        }
    }
    return false;
}

/* Whether a status such as "Reorder soon" only describes how much there is. */
static bool meaning_describes_level(const char *status)
{
    char words[SCHEMA_WORDS_BYTES];
    schema_words(status, words);
    if (schema_mentions(words, "^ $|^ soon |^ due | due in | available soon| stock soon| "
                               "sale soon| on order")) {
        return false;
    }
    char *rest = words + strlen("^ ");
    for (const char *word; (word = strsep(&rest, " ")) != NULL && word[0] != '$';) {
        if (!schema_listed(MEANING_LEVEL_WORDS, word)) {
            return false;
        }
    }
    return true;
}

static bool meaning_may_change(const struct meaning *rule, const char *word)
{
    char words[SCHEMA_WORDS_BYTES];
    switch (rule->test) {
    case MEANING_MENTIONED:
        schema_words(word, words);
        return word[0] == '%' || schema_mentions(words, rule->words);
    case MEANING_UNLISTED_STATUS:
        return word[0] != '\0' && !schema_listed(rule->words, word) &&
               !meaning_describes_level(word);
    case MEANING_TELLING:
    case MEANING_LISTED:
        return schema_listed(rule->words, word);
    case MEANING_DATE:
        return meaning_is_date_after(word, 0);
    case MEANING_FUTURE_DATE:
        return meaning_is_date_after(word, (int64_t)time(NULL) * 1000);
    case MEANING_UNLISTED_WORD:
        return word[strspn(word, "0123456789.,")] != '\0' &&
               !schema_listed(rule->words, word);
    case MEANING_UNLISTED:
    case MEANING_OTHER_QUANTITY:
        break;
    }
    return word[0] != '\0' && !schema_listed(rule->words, word);
}

/* Finds "damaged" in "Water damaged", but not in "Not damaged". */
static bool meaning_has_word(const char *list, const char *value)
{
    char words[SCHEMA_WORDS_BYTES];
    schema_words(value, words);
    bool found = schema_listed(list, value);
    if (!schema_mentions(words, " no | not | to be | pass| ok | approved | released ")) {
        for (char *rest = words; rest != NULL && !found;) {
            const char *word = strsep(&rest, " ");
            found = strlen(word) > 1 && schema_listed(list, word);
        }
    }
    return found;
}

/* True of "-10%" and "100 pcs", but not of a code such as "B2". */
static bool meaning_is_amount(const char *value)
{
    while (*value != '\0' && !isalnum((unsigned char)*value)) {
        value++;
    }
    return isdigit((unsigned char)*value) != 0;
}

static bool meaning_is_known(const struct meaning *rule, const char *value)
{
    const struct meaning_known *known = &rule->known;
    if (known->certainty == KNOWN_WORDS) {
        return meaning_has_word(known->words, value);
    }
    char words[SCHEMA_WORDS_BYTES];
    schema_words(value, words);
    if (known->certainty == KNOWN_ALL || schema_mentions(words, known->words)) {
        return true;
    }
    return known->certainty == KNOWN_FLAGS &&
           (schema_listed(MEANING_YES, value) || meaning_is_amount(value) ||
            meaning_is_date_after(value, 0) ||
            (schema_mentions(words, rule->names) &&
             !schema_mentions(words, " no | not ")));
}

static enum meaning_verdict meaning_judge(const struct meaning *rule, const char *value)
{
    if (!meaning_may_change(rule, value)) {
        return MEANING_NEUTRAL;
    }
    return meaning_is_known(rule, value) ? MEANING_CHANGED : MEANING_UNKNOWN;
}

static bool meaning_field_is(struct row *row, const char *field, const char *text)
{
    const char *value = row_value(row, field);
    return value != NULL &&
           strcmp(meaning_word(row, value), meaning_word(row, text)) == 0;
}

/* Whether the row's fields leave the cell nothing to change. */
static bool meaning_is_settled(const struct meaning *rule, struct row *row,
                               const char *cell)
{
    if (strcmp(rule->kinds, "catalog") == 0) {
        return row_value(row, "price") == NULL;
    }
    if (meaning_is_about(rule, "delta")) {
        const char *delta = row_value(row, "delta");
        return delta != NULL && delta[0] == '-';
    }
    if (strcmp(rule->effect, MEANING_DELETED) == 0 &&
        (row->record.change == ROW_DELETED || meaning_field_is(row, "remove", "yes") ||
         meaning_field_is(row, "quantity", "0"))) {
        return true;
    }
    if (meaning_is_about(rule, "price_list")) {
        return row_value(row, "price_list") != NULL ||
               row_value(row, "competitor") != NULL;
    }
    return rule->test == MEANING_OTHER_QUANTITY ? meaning_field_is(row, "quantity", cell)
                                                : meaning_field_is(row, "on_hand", "0");
}

static void meaning_check(struct mapping *mapping, const struct meaning *rule, int column,
                          struct row *row)
{
    const char *cell = row->source->cells[column];
    struct mapping_memo *memo;
    bool dated = rule->test == MEANING_DATE || rule->test == MEANING_FUTURE_DATE;
    /* These rules get every description, and few of them have a digit as early as a date has. */
    if (dated && strcspn(cell, "0123456789") > strlen("September ")) {
        return;
    }
    if (rule->test == MEANING_TELLING && (strlen(cell) > MEANING_TELLING_BYTES_MAX ||
                                          strpbrk(cell, "0123456789") != NULL)) {
        return;
    }
    if (!meaning_recall(mapping, cell, (uint64_t)(rule - meanings), &memo)) {
        memo->verdict = meaning_judge(rule, dated ? cell : meaning_word(row, cell));
    }
    if (memo->verdict == MEANING_NEUTRAL || meaning_is_settled(rule, row, cell)) {
        return;
    }
    char name[TEXT_SHOWN_BYTES];
    char value[TEXT_SHOWN_BYTES];
    char remedy[2 * TEXT_SHOWN_BYTES] = "correct or remove such rows";
    text_show(mapping->names[column], name);
    text_show(cell, value);
    if (meaning_is_about(rule, "delta")) {
        (void)snprintf(remedy, sizeof remedy, "write it as a negative delta");
    } else if (rule->field != NULL && schema_find(mapping->schema, rule->field) >= 0) {
        (void)snprintf(remedy, sizeof remedy, "read it with --map '%s=%s'", rule->field,
                       name);
    }
    if (memo->verdict == MEANING_UNKNOWN) {
        char text[WARNING_LIST_BYTES];
        (void)snprintf(text, sizeof text, "'%s' is ignored; if it should %s, %s", name,
                       rule->effect, remedy);
        warnings_add_value(row->warnings, row->line, text, value);
        return;
    }
    row->ambiguous = true;
    (void)row_bad(row, name, "'%s' may %s; %s, or pass --ignore '%s' if it does not",
                  value, rule->effect, remedy, name);
}

static void meaning_read_status(struct mapping *mapping, struct row *row,
                                const char *status)
{
    struct mapping_memo *memo;
    if (!meaning_recall(mapping, status, MEANING_RULES + 1, &memo)) {
        const char *word = meaning_word(row, status);
        memo->verdict = 0;
        while (word[0] != '\0' && memo->verdict < MEANING_STATUSES &&
               !(schema_listed(meaning_statuses[memo->verdict].kinds,
                               mapping->schema->kind) &&
                 schema_listed(meaning_statuses[memo->verdict].words, word))) {
            memo->verdict++;
        }
        if (memo->verdict == MEANING_STATUSES &&
            schema_listed(meaning_statuses[0].kinds, mapping->schema->kind) &&
            meaning_describes_level(word)) {
            memo->verdict = 0;
        }
    }
    const char *needs =
        memo->verdict < MEANING_STATUSES ? meaning_statuses[memo->verdict].needs : NULL;
    if (memo->verdict < MEANING_STATUSES &&
        (needs == NULL || row_value(row, needs) != NULL)) {
        row->condition = meaning_statuses[memo->verdict].condition;
        return;
    }
    if (mapping->vendor != NULL || meaning_field_is(row, "on_hand", "0")) {
        return;
    }
    const struct mapping_source *source =
        &mapping->fields[schema_find(mapping->schema, "status")];
    char name[TEXT_SHOWN_BYTES];
    char value[TEXT_SHOWN_BYTES];
    text_show(source->column_count > 0 ? mapping->names[source->columns[0]] : "status",
              name);
    text_show(status, value);
    const bool delivery = strcmp(mapping->schema->kind, "deliveries") == 0;
    const char *choices =
        delivery ? "open or closed" : "available, quarantine, damaged or incoming";
    if (!meaning_recall(mapping, status, MEANING_RULES + 2, &memo)) {
        memo->verdict = meaning_has_word(
            delivery ? MEANING_ENDED "|" MEANING_PARTIAL : MEANING_NOT_FOR_SALE, status);
    }
    if (needs == NULL && memo->verdict == 0) {
        char text[WARNING_LIST_BYTES];
        (void)snprintf(text, sizeof text,
                       "'%s' has an unknown status, so the units are %s; to change that, "
                       "pass --replace status:VALUE=WORD with %s",
                       name, delivery ? "expected" : "for sale", choices);
        warnings_add_value(row->warnings, row->line, text, value);
        return;
    }
    row->ambiguous = true;
    if (needs != NULL) {
        (void)row_bad(row, name,
                      "'%s' does not say how many; pass --map %s=COLUMN, or --replace "
                      "'status:%s=open' if the quantity is still to come",
                      value, needs, value);
    } else {
        (void)row_bad(row, name,
                      "'%s' is not a known status; pass --replace 'status:%s=WORD' with "
                      "%s, or --ignore '%s'",
                      value, value, choices, name);
    }
}

void meaning_apply(struct mapping *mapping, struct row *row)
{
    if (row->bad || row->skip != NULL) {
        return;
    }
    const char *status = mapping->has_status ? row_value(row, "status") : NULL;
    if (status != NULL) {
        meaning_read_status(mapping, row, status);
    }
    for (size_t i = 0;
         i < mapping->doubt_count && !row->bad && row->condition != ROW_NOT_EXPECTED;
         i++) {
        for (uint64_t rules = mapping->doubts[i].rules; rules != 0 && !row->bad;
             rules &= rules - 1) {
            const struct meaning *rule = &meanings[__builtin_ctzll(rules)];
            /* Units that the status has set aside still need their unit and expiry. */
            if (row->condition == ROW_USUAL || rule->open_only) {
                meaning_check(mapping, rule, mapping->doubts[i].column, row);
            }
        }
    }
}
