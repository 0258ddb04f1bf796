/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds in memory, and what the files that decide about them call of each other.
 *
 * A hold's life (anything else is refused with the status of hold_change.c's table):
 *
 *     create -> HELD -> COMMITTED -> FULFILLED
 *                 |         +------> CANCELLED
 *                 +-> RELEASED | EXPIRED          ended: kept for INVENTORY_ENDED_KEEP_MS
 *
 * A hold over several shards begins TENTATIVE and becomes HELD or ABORTED; hold_home.c has
 * its record at the home, hold_part.c what stands for it where its other lines lie. One that
 * has EXPIRED is TENTATIVE again while a late commit takes its units (hold_retake.c).
 */
#ifndef SOUK_SHARD_INVENTORY_HOLD_H
#define SOUK_SHARD_INVENTORY_HOLD_H

#include "shard/base/heap.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/inventory/geo.h"
#include "shard/inventory/inventory.h"

struct level_row;
struct sku_row;

struct hold_line_row {
    struct heap_node due;
    struct hold_row *hold;
    struct sku_row *sku;
    struct level_row *level; /* NULL when nothing was granted anywhere, or remote */
    bool remote;             /* on another shard: its SKU is a ghost here */
    struct slice location;   /* remote: owned; empty until it is known */
    int64_t quantity;
    int64_t granted; /* what is left of it after a partial commit */
    int64_t back;    /* scratch of a partial commit: what is not sold; else 0 */
};

/* A request that waits for what its hold becomes. */
struct hold_waiter {
    enum inventory_command_kind kind;
    struct hash128 request_id;
    uint64_t fingerprint;
    int64_t request_ms;
    uint32_t attempt;
};

/* One SKU of a hold on another shard, as the home knows it. */
struct hold_share {
    uint64_t sku_hash;
    bool voted;          /* it is TENTATIVE there */
    uint64_t acked;      /* the version that is applied there */
    uint8_t report;      /* enum hold_report, of the version acked */
    uint32_t first_line; /* of the hold */
};

/* The holds whose place another takes once it is decided; their anchor is its own. */
struct hold_replaced {
    uint64_t sequence; /* of the one that takes it, among all holds of the home */
    uint32_t count;
    uint32_t line_count;
    uint64_t unique[INVENTORY_REPLACES_MAX];
    int64_t borrowed[]; /* of each line: units of it that are still theirs */
};

/* What an expired hold had, until it is decided whether a late commit gets it. */
struct hold_lapsed {
    uint32_t line_count;
    int64_t granted[]; /* of each line; the line itself has what is to be sold */
};

/* What a hold's home knows of its lines elsewhere, and the outbox to them. */
struct hold_home {
    struct heap_node outbox; /* while something is to be sent; not of the state */
    struct hold_row *hold;
    uint64_t send_us;
    uint32_t sends;
    uint32_t cursor;
    uint64_t version;
    int64_t due_ms;         /* not decided by then: ABORTED */
    bool fulfilling;        /* a FULFIL is out, of this version */
    bool cancelling;        /* a Cancel came meanwhile */
    bool own_fulfilled;     /* the lines here have left */
    bool best_effort;       /* shares vote for what they have */
    struct geo_point near;  /* and take it from nearby, if it is known */
    struct hold_waiter ask; /* the request that made it */
    struct hold_waiter *waiters;
    uint32_t waiter_count;
    struct inventory_shortage *shortages; /* reported in this round of FULFIL */
    uint32_t shortage_count;
    struct hold_replaced *replaced; /* while TENTATIVE; NULL: none */
    struct hold_lapsed *lapsed;     /* while it is taken again; NULL: it is not */
    uint32_t share_count;
    struct hold_share shares[];
};

struct part_line {
    struct level_row *level;
    uint32_t place; /* in the request */
    int64_t quantity;
    int64_t back; /* as of hold_line_row */
};

/* One SKU of a hold whose home is another shard. */
struct part_row {
    struct map_node node;         /* by hold and SKU */
    struct map_node request_node; /* by request and SKU */
    struct heap_node ask;         /* when to ask the home; not of the state */
    struct heap_node of_sku;      /* while HELD */
    struct list dirty;
    struct sku_row *sku;
    struct inventory_hold_id id;
    enum hold_state state; /* TENTATIVE, HELD, COMMITTED */
    bool fulfilled;        /* its units have left; the final version is still to come */
    bool again;            /* of a hold that had expired */
    uint8_t report;
    uint64_t version;
    int64_t create_ms;
    int64_t expire_ms;
    int64_t ask_ms;
    uint32_t asked; /* so often, for the pause before the next time */
    struct hash128 request_id;
    int64_t request_ms;
    uint32_t attempt;
    struct hold_replaced *replaced; /* as of hold_home */
    struct part_row *borrower;      /* that would take its place; not stored */
    uint32_t line_count;
    struct slice reference; /* behind the lines, and so is the channel */
    struct slice channel;
    struct part_line lines[];
};

/* Something to tell another shard once; whoever waits for it asks again. */
struct hold_mail {
    struct list mail;
    enum inventory_command_kind kind;
    uint64_t to_hash;
    struct inventory_hold_message message;
};

struct owner_row {
    struct map_node node;
    struct list holds; /* by sequence; ended ones too */
    uint32_t open_count;
    struct slice id;
};

struct hold_row {
    struct map_node node;
    struct heap_node due; /* while HELD or TENTATIVE */
    struct list owned;
    struct list ended;
    struct list dirty;
    struct owner_row *owner;
    struct inventory_hold_id id;
    uint64_t sequence;     /* order of creation in the shard */
    uint64_t end_sequence; /* order of ending */
    int64_t create_ms;
    int64_t expire_ms;
    int64_t due_ms; /* when it ends by itself: expire_ms, sooner while TENTATIVE */
    int64_t end_ms;
    enum hold_state state;
    bool allow_backorder;
    bool partly; /* COMMITTED: a part of it alone; the rest went back */
    uint32_t line_count;
    struct hold_home *home;    /* NULL: all lines are here */
    struct hold_row *replacer; /* a TENTATIVE one that would take its place; not stored */
    struct slice reference;    /* behind the lines, and so is the channel */
    struct slice channel;
    struct hold_line_row lines[];
};

/* --- state.c ------------------------------------------------------------------------ */
struct hold_row *state_hold_find(const struct inventory *inventory,
                                 struct inventory_hold_id id);
struct hold_row *state_hold_alloc(uint32_t line_count, struct slice reference,
                                  struct slice channel);
/* Into the map, the owner's list and, if HELD, the heaps. */
void state_hold_link(struct inventory *inventory, struct hold_row *hold);
/* Moves it within the heaps. */
void state_hold_due_set(struct inventory *inventory, struct hold_row *hold,
                        int64_t due_ms);
void state_hold_undue(struct inventory *inventory, struct hold_row *hold);
/* Into the heaps, by due_ms; it is in none. */
void state_hold_due_begin(struct inventory *inventory, struct hold_row *hold);
/* Out of everything, and freed. */
void state_hold_forget(struct inventory *inventory, struct hold_row *hold);
/* The state that callers are told: what has expired stays so until it is taken again. */
static inline enum hold_state state_hold_told(const struct hold_row *hold)
{
    return hold->home != NULL && hold->home->lapsed != NULL ? HOLD_STATE_EXPIRED
                                                            : hold->state;
}
/* Nobody is told of it: not decided yet, or decided against. */
static inline bool state_hold_hidden(const struct hold_row *hold)
{
    return state_hold_told(hold) >= HOLD_STATE_TENTATIVE;
}
/* Units of a line that the hold has taken, and those that it will when it is decided. */
static inline int64_t hold_line_taken(const struct hold_row *hold, uint32_t line)
{
    bool borrows = hold->home != NULL && hold->home->replaced != NULL;
    return hold->lines[line].granted -
           (borrows ? hold->home->replaced->borrowed[line] : 0);
}
static inline int64_t part_line_taken(const struct part_row *part, uint32_t line)
{
    return part->lines[line].quantity -
           (part->replaced != NULL ? part->replaced->borrowed[line] : 0);
}
struct part_row *state_part_find(const struct inventory *inventory,
                                 struct inventory_hold_id id, uint64_t sku_hash);
struct part_row *state_part_of_request(const struct inventory *inventory,
                                       struct hash128 request_id, uint64_t sku_hash);
struct part_row *state_part_alloc(uint32_t line_count, struct slice reference,
                                  struct slice channel);
void state_part_link(struct inventory *inventory, struct part_row *part);
/* To be called after its state or expiry changed. */
void state_part_due(struct part_row *part);
void state_part_forget(struct inventory *inventory, struct part_row *part);

/* --- hold_create.c, hold_change.c ----------------------------------------------------- */
void hold_create(struct inventory *inventory, const struct inventory_hold_create *command,
                 struct arena *arena, struct inventory_outcome *out);
void hold_change(struct inventory *inventory, enum inventory_command_kind kind,
                 const struct inventory_hold_change *command, struct arena *arena,
                 struct inventory_outcome *out);
/* Expires all that is due on the SKU. */
void hold_expire_sku(struct inventory *inventory, struct sku_row *sku);
void hold_expire_due(struct inventory *inventory, uint32_t count_max);
void hold_expire_named(struct inventory *inventory, struct inventory_hold_id id);
void hold_forget_old(struct inventory *inventory);

/* hold_create.c */
struct hold_plan;
struct hold_placed { /* where a line of the command goes */
    struct sku_row *sku;
    struct level_row *level; /* NULL: nothing was granted, or the line is remote */
    int64_t granted;
    bool remote;
};
/* Finds a place for every line that lies here; all lines or, BEST_EFFORT, some. NULL: it
 * is refused in `out`. Nothing is written. */
struct hold_placed *hold_place(struct inventory *inventory,
                               const struct inventory_hold_create *command,
                               struct arena *arena, struct inventory_outcome *out);
/* Would it fit here if everything that is not decided yet came back? */
bool hold_would_fit(const struct inventory *inventory, const struct level_row *level,
                    const struct inventory_hold_create *command, wide requested);
/* hold_change.c: moves units of one line for a reason of holds. */
struct hold_moved {
    struct inventory_hold_id id;
    struct slice reference;
    struct slice channel;
    struct level_row *level;
    int64_t quantity;
    int64_t back; /* COMMIT: so much of it is not sold */
};
/* Nothing, if there is no quantity. */
void hold_move(struct inventory *inventory, const struct hold_moved *moved,
               enum stock_reason reason);
void hold_turn(struct inventory *inventory, struct hold_row *hold, enum hold_state state,
               enum stock_reason reason);
bool hold_may_fulfil(struct hold_row *hold, struct inventory_outcome *out);
void hold_dirty(struct inventory *inventory, struct hold_row *hold);
/* What each call answers in each state. */
enum status hold_verdict(enum inventory_command_kind kind, enum hold_state state);

/* Takes what is sold off the `back` of the hold's lines. False: it is not there. */
bool hold_sell(const struct inventory *inventory, struct hold_row *hold,
               const struct inventory_hold_line *sold, uint32_t place,
               struct inventory_outcome *out);

/* hold_retake.c: a COMMIT that comes after the hold has expired. */
void hold_retake(struct inventory *inventory, struct hold_row *hold,
                 const struct inventory_hold_change *command, struct arena *arena,
                 struct inventory_outcome *out);
struct hold_lapsed *hold_lapsed_new(uint32_t line_count);
/* The home has decided: it is sold, or as it was. */
void hold_retake_done(struct inventory *inventory, struct hold_row *hold);
void hold_retake_undone(struct inventory *inventory, struct hold_row *hold);
/* A refusal's lines, counted as in out->hold, become those of the request if it has any. */
void hold_retake_renumber(const struct inventory_hold_change *command,
                          struct inventory_outcome *out);

/* hold_replace.c */
struct hold_lent;
/* The units of a hold's line count as free until hold_lend_over; nothing else may change
 * the level meanwhile. `lent` begins as NULL. */
void hold_lend(struct hold_lent **lent, struct level_row *level, int64_t quantity,
               struct slice channel, struct arena *arena);
void hold_lend_over(const struct hold_lent *lent);
struct hold_replaced *hold_replaced_new(uint32_t line_count);
/* False: one of them cannot be replaced, as `out` says. */
bool hold_replace_may(struct inventory *inventory,
                      const struct inventory_hold_create *command,
                      struct inventory_outcome *out);
/* hold_place, with what they hold. */
struct hold_placed *hold_replace_place(struct inventory *inventory,
                                       const struct inventory_hold_create *command,
                                       struct arena *arena,
                                       struct inventory_outcome *out);
/* They go, before the new hold takes anything. */
void hold_replace_now(struct inventory *inventory,
                      const struct inventory_hold_create *command);
/* The new hold is TENTATIVE and borrows, before it takes anything. */
void hold_replace_begin(struct inventory *inventory, struct hold_row *hold,
                        const struct inventory_hold_create *command);
/* False: one of them is over by now, and so is the hold that was to take its place. */
bool hold_replace_stands(struct inventory *inventory, struct hold_row *hold);
/* It is HELD: they go, and it takes what it had borrowed. */
void hold_replace_done(struct inventory *inventory, struct hold_row *hold);
void hold_replace_forget(struct inventory *inventory, struct hold_row *hold);
/* Before the hold becomes something else. */
void hold_replace_refuse(struct inventory *inventory, struct hold_row *hold);
/* After all rows are loaded. */
void hold_replace_link(struct inventory *inventory, struct hold_row *hold);
/* hold_home.c */
struct hold_home *hold_home_new(uint32_t share_count);
void hold_home_free(struct hold_home *home);
/* Makes the record of a hold just built, with those of its lines that are remote. */
void hold_home_begin(struct inventory *inventory, struct hold_row *hold,
                     const struct inventory_hold_create *command);
/* Does it prepare to take as much as there is, and not all or nothing? */
static inline bool hold_home_partial(const struct hold_home *home)
{
    return home->best_effort && home->lapsed == NULL;
}
/* An expired hold is TENTATIVE again, with what is to be sold as its grants: the shards
 * that have some of it are asked anew. */
void hold_home_again(struct inventory *inventory, struct hold_row *hold,
                     int64_t prepare_ms);
/* Is any of it at this share? */
bool hold_share_granted(const struct hold_row *hold, const struct hold_share *share);
/* Have its units left the shelf, as far as the home has heard? */
bool hold_line_fulfilled(const struct hold_row *hold, const struct hold_line_row *line);
/* The state has changed: the next version goes to everybody. */
void hold_home_changed(struct inventory *inventory, struct hold_row *hold);
bool hold_home_settled(const struct hold_row *hold);
void hold_home_abort(struct inventory *inventory, struct hold_row *hold,
                     const struct inventory_outcome *why);
/* Not decided in time. */
void hold_home_overdue(struct inventory *inventory, struct hold_row *hold);
/* FULFIL and CANCEL of a COMMITTED hold with remote lines. */
void hold_home_carry_out(struct inventory *inventory, enum inventory_command_kind kind,
                         struct hold_row *hold, struct inventory_outcome *out);
void hold_home_take(struct inventory *inventory, enum inventory_command_kind kind,
                    const struct inventory_hold_message *message,
                    struct inventory_outcome *out);
/* The request being applied waits for the hold. OVERLOADED when too many do. */
enum status hold_home_wait(struct inventory *inventory, struct hold_row *hold,
                           enum inventory_command_kind kind);
/* hold_part.c */
void hold_part_take(struct inventory *inventory, enum inventory_command_kind kind,
                    const struct inventory_hold_message *message, struct arena *arena,
                    struct inventory_outcome *out);
void hold_part_mutant(struct inventory *inventory);
/* After all rows are loaded. */
void hold_part_link(struct inventory *inventory, struct part_row *part);
/* Units at the level that may come back, since their hold is undecided here. */
wide hold_part_undecided(const struct inventory *inventory,
                         const struct level_row *level);
/* hold_outbox.c */
void hold_outbox_put(struct inventory *inventory, struct hold_row *hold);
void hold_outbox_drop(struct inventory *inventory, struct hold_row *hold);
void hold_ask_plan(struct inventory *inventory, struct part_row *part);
/* Deep copy of what the message points at, but for its lines. */
void hold_mail_put(struct inventory *inventory, enum inventory_command_kind kind,
                   uint64_t to_hash, const struct inventory_hold_message *message);
void hold_mail_clear(struct inventory *inventory);
void hold_heaps_init(struct inventory *inventory);
/* requests.c: the tombstone of a part; its bytes are nobody's outcome. */
struct hash128 requests_tombstone_id(struct inventory_hold_id id, uint64_t sku_hash);

#endif
