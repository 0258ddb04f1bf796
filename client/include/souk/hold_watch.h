/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What becomes of holds: WatchHolds of souk.v1.HoldService. Holds as they are, then every
 * change of them. A lost connection is opened again and goes on from the last token, so no
 * change is missed; one may come twice, known by (shard_id, log_index, log_sub).
 */
#ifndef SOUK_HOLD_WATCH_H
#define SOUK_HOLD_WATCH_H

#include <souk/hold.h>

#ifdef __cplusplus
extern "C" {
#endif

enum souk_hold_change_kind {
    SOUK_HOLD_CHANGE_UNSPECIFIED = 0,
    SOUK_HOLD_CHANGE_CREATED = 1,
    SOUK_HOLD_CHANGE_EXTENDED = 2,
    SOUK_HOLD_CHANGE_COMMITTED = 3, /* of each line, what is sold is granted */
    SOUK_HOLD_CHANGE_FULFILLED = 4,
    SOUK_HOLD_CHANGE_RELEASED = 5,
    SOUK_HOLD_CHANGE_EXPIRED = 6,
    SOUK_HOLD_CHANGE_CANCELLED = 7,
};

struct souk_hold_watch_request {
    const char *const *hold_ids; /* of any id when empty; up to 1,000 */
    size_t hold_id_count;
    const char *owner;        /* of any owner when empty */
    const char *resume_token; /* changes from there on; NULL: the holds first */
    bool changes_only;        /* no holds: changes from now on */
    int64_t outage_max_ms;    /* 0: 60 s without any answer end the watch */
};

struct souk_hold_change {
    enum souk_hold_change_kind kind;
    struct souk_hold hold; /* as it was behind the change */
    int64_t log_time_ms;
    uint64_t shard_id;
    uint64_t log_index;
    uint32_t log_sub;
};

/* One message; borrowed until the callback returns. */
struct souk_hold_watch_part {
    /* Of the snapshot: those that are held or committed, and all that are watched by id;
     * again after an outage in it. */
    const struct souk_hold *holds;
    size_t hold_count;
    bool complete; /* all holds have come */
    const struct souk_hold_change *changes;
    size_t change_count;
    const char *resume_token; /* goes on behind this message; empty in the snapshot */
};

/* Neither holds nor changes: a sign of life with a token. False ends the watch. */
typedef bool souk_hold_on_watch(void *context, const struct souk_hold_watch_part *part);
/* On the caller's thread, a few times a second. False ends the watch. May be NULL. */
typedef bool souk_hold_on_pause(void *context);

/*
 * Waits and calls `on_watch` on a thread of the library, until one of the two says false
 * (CANCELLED), the server refuses, or is gone for too long. OUT_OF_RANGE: the token is too
 * old; metadata "oldest_token".
 */
SOUK_API enum souk_code souk_hold_watch(struct souk_client *client,
                                        const struct souk_hold_watch_request *request,
                                        souk_hold_on_watch *on_watch,
                                        souk_hold_on_pause *on_pause, void *context,
                                        struct souk_error *out_error);

/* Returns the whole response behind a part, with the fields that its structs lack. `format` is
 * a sum of the SOUK_JSON_ flags. The text is valid until the callback returns. */
SOUK_API const char *souk_hold_watch_json(const struct souk_hold_watch_part *part,
                                          unsigned format);

#ifdef __cplusplus
}
#endif

#endif
