/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds in memory, and what the files that decide about them call of each other.
 *
 * hold_life.h has a hold's phases and transitions. For a hold over several shards, hold_home.c is the
 * coordinator, and hold_part.c the participant for each SKU on another shard.
 */
#ifndef SOUK_SHARD_INVENTORY_HOLD_H
#define SOUK_SHARD_INVENTORY_HOLD_H

#include "shard/base/heap.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/inventory/geo.h"
#include "shard/inventory/hold_life.h"
#include "shard/inventory/inventory.h"

struct backorder;
struct hold_staging;
struct level_row;
struct order_step;
struct sale_row;
struct sku_row;

/* How a line stands with the stock of its level (backorder.c). */
struct line_stock {
    struct backorder *waiting; /* NULL: it has no place in the queue, or is remote */
    int64_t missing;           /* units that had vanished when it was committed */
};

struct hold_line_row {
    struct heap_node due;
    struct hold_row *hold;
    struct sku_row *sku;
    struct level_row *level; /* NULL when nothing was granted anywhere, or remote */
    bool remote;             /* on another shard: its SKU is a ghost here */
    uint16_t kit_role;
    uint32_t origin;       /* its own index, or that of the line it was split from */
    struct slice location; /* remote: owned; empty until it is known */
    int64_t quantity;
    int64_t granted; /* what is left of it after a partial commit */
    int64_t back;    /* scratch of a partial commit: what is not sold; else 0 */
    int64_t shipped;
    int64_t cancelled; /* of a merge's donor: adopted by the other hold */
    int64_t returned;
    int64_t backordered; /* remote: as its shard last reported */
    struct line_stock stock;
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
    uint32_t received;   /* the version of a reply that is not applied yet; not state */
    uint64_t acked;      /* the version that is applied there */
    uint8_t report;      /* enum hold_report, of the version acked */
    uint32_t first_line; /* of the hold */
    uint64_t heard;      /* the newest report of its backorders */
};

struct order_step;

/* When the units of a preorder are there and have not expired; of a kit, those of all its parts. */
struct kit_window {
    int64_t ready_ms; /* 0: in stock; INT64_MAX: a backorder without a date */
    int64_t lapse_ms; /* from then on they are short for good; 0: they last */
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
    int64_t due_ms; /* not decided by then: ABORTED; 0: it is staged (staging.h) */
    struct hold_staging *staging;
    bool fulfilling;       /* a FULFIL is out, of this version */
    bool cancelling;       /* a Cancel came meanwhile */
    bool own_fulfilled;    /* the lines here have left */
    bool best_effort;      /* shares vote for what they have */
    struct geo_point near; /* and take it from nearby, if it is known */
    /* Owned. Not part of the state: after a restart the shards pick locations by themselves. */
    struct slice preferred;
    struct hold_waiter ask; /* the request that made it */
    struct hold_waiter *waiters;
    struct inventory_shortage *shortages; /* reported in this round of FULFIL */
    uint32_t waiter_count;
    uint32_t shortage_count;
    struct hold_replaced *replaced; /* while TENTATIVE; NULL: none */
    struct hold_lapsed *lapsed;     /* while it is taken again; NULL: it is not */
    /* Of each line that is a kit, while a preorder is TENTATIVE; NULL: it has none. */
    struct kit_window *windows;
    uint32_t window_count;
    uint32_t share_count;
    struct hold_share shares[];
};

struct part_line {
    struct level_row *level;
    uint32_t place;   /* in the request */
    int64_t quantity; /* open */
    int64_t back;     /* as of hold_line_row */
    struct line_stock stock;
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
    bool allow_backorder;  /* false at feature level 1 */
    uint8_t report;
    bool reporting;           /* it is among parts_reporting */
    uint32_t asked;           /* so often, for the pause before the next time */
    uint64_t unreported;      /* number of a report that the home has not confirmed */
    struct kit_window window; /* while TENTATIVE, for its vote */
    uint64_t version;
    int64_t create_ms;
    int64_t expire_ms;
    int64_t ask_ms;
    struct hash128 request_id;
    int64_t request_ms;
    uint32_t attempt;
    uint32_t line_count;
    struct hold_replaced *replaced; /* as of hold_home */
    struct part_row *borrower;      /* that would take its place; not stored */
    struct slice reference;         /* behind the lines, and so is the channel */
    struct slice channel;
    struct part_line *lines; /* first_lines, until it grows */
    struct part_line first_lines[];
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
    bool allow_split;
    bool allow_preorder;
    bool owns_channel; /* it came later, and has its own allocation; not stored */
    bool locked;       /* the donor of a prepared merge; not stored */
    bool partly;       /* COMMITTED: a part of it alone; the rest went back */
    uint32_t line_count;
    struct hold_home *home;    /* NULL: all lines are here */
    struct hold_row *replacer; /* a TENTATIVE one that would take its place; not stored */
    struct slice reference;    /* behind the lines, and so is the channel */
    struct slice channel;
    struct slice prices;         /* owned; prices.h */
    struct slice details;        /* owned; order_details.h */
    struct order_step *step;     /* NULL: none is under way */
    struct sale_row *sale;       /* NULL: it has no buyer */
    int64_t kept_ms;             /* an ended hold: when it last changed; 0: not since */
    struct hold_line_row *lines; /* first_lines, until it grows */
    struct hold_line_row first_lines[];
};

/* --- state.c ------------------------------------------------------------------------ */
struct hold_row *state_hold_find(const struct inventory *inventory,
                                 struct inventory_hold_id id);
struct hold_row *state_hold_alloc(uint32_t line_count, struct slice reference,
                                  struct slice channel);
/* Copies them; before the hold is linked. */
void state_hold_price(struct hold_row *hold, struct slice prices, struct slice details);
/* Replaces the prices or the details of a linked hold with a copy of the bytes. */
void state_hold_replace(struct inventory *inventory, struct slice *owned,
                        struct slice bytes);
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
enum {
    HOLD_VERSION_FIRST = 1, /* of a hold's first PREPARE */
};
static inline bool hold_home_voted(const struct hold_home *home)
{
    uint32_t voted = 0;
    while (voted < home->share_count && home->shares[voted].voted) {
        voted++;
    }
    return voted == home->share_count;
}
/* In a parallel commit that its votes have not decided yet (staging.h). */
static inline bool hold_staged(const struct hold_row *hold)
{
    return hold->home != NULL && hold->home->due_ms == 0 &&
           (hold->state == HOLD_STATE_TENTATIVE ||
            (hold->state == HOLD_STATE_EXPIRED && !hold_home_voted(hold->home)));
}
/* Nobody is told of it: not decided yet, or decided against. */
static inline bool state_hold_hidden(const struct hold_row *hold)
{
    return state_hold_told(hold) >= HOLD_STATE_TENTATIVE || hold_staged(hold) ||
           hold->line_count == 0;
}
/* A step decides what becomes of it: nothing else may, not even its expiry. */
static inline bool hold_busy(const struct hold_row *hold)
{
    return hold->step != NULL || hold->locked;
}
static inline int64_t hold_line_open(const struct hold_line_row *line)
{
    return line->granted - line->shipped - line->cancelled;
}
/* Units of a line that the hold has taken, and those that it will when it is decided. */
static inline int64_t hold_line_taken(const struct hold_row *hold, uint32_t line)
{
    bool borrows = hold->home != NULL && hold->home->replaced != NULL;
    return hold_line_open(&hold->lines[line]) -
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

/* --- hold_lines.c --------------------------------------------------------------------- */
/* Appends empty lines and takes the hold out of the due heaps. The caller binds the lines. */
void state_hold_grow(struct inventory *inventory, struct hold_row *hold, uint32_t count);
/* To the rows of these names, or to stand-ins if they are remote or gone. Counts no reference. */
void state_line_bind(struct inventory *inventory, struct hold_line_row *line,
                     struct slice sku_id, struct slice location_id);
void state_part_grow(struct inventory *inventory, struct part_row *part,
                     const struct part_line *line);
/* Empty if nothing was granted, or the SKU is untracked. */
struct slice hold_line_location(const struct hold_line_row *line);
/* By what names a line at the shard of its SKU; NULL: there is none. */
struct hold_line_row *hold_line_find(struct hold_row *hold, uint32_t origin,
                                     struct slice location_id);
/* Fills in all but the names. */
void hold_line_count(const struct hold_row *hold, const struct hold_line_row *line,
                     struct inventory_hold_line *out);
struct hold_moved hold_line_moved(struct hold_row *hold, uint32_t line, int64_t quantity);
struct hold_moved part_line_moved(struct part_row *part, uint32_t line, int64_t quantity);

/* --- hold_kit.c ------------------------------------------------------------------------ */
/* The lines of one part of a kit. They are several after a split, a move or an undone shipment. */
struct kit_group {
    uint32_t first; /* of the hold's lines */
    int64_t per_kit;
};
/* Starts from a zeroed group. False after the kit's last part. */
bool kit_group_next(const struct hold_row *hold, uint32_t kit, struct kit_group *group);
bool kit_group_has(const struct hold_row *hold, const struct kit_group *group,
                   uint32_t line);
/* The counters of a kit's line, from those of its parts. */
void kit_measure(const struct hold_row *hold, uint32_t kit,
                 struct inventory_hold_line *out);
/* After the parts' lines have shipped, cancelled or returned units.
 * With `by_parts` (level 4), a kit that lacks a cancelled part still ships and comes back. */
void kit_follow(struct hold_row *hold, bool by_parts);
/* So many more kits are sold in a partial commit. */
void kit_sell(struct hold_row *hold, uint32_t kit, int64_t count);
/* What a refusal's `line` is for a part of the kit that the caller knows as line `asked`. */
uint32_t kit_blame_line(uint32_t asked, int64_t per_kit);
/* Returns `asked` again. */
uint32_t kit_blamed_line(uint32_t line);
/* Turns the refusal of such parts into that of their kits. */
void kit_blame(struct inventory_outcome *out);
/* The same for a refusal that names these lines by their index. */
void kit_blame_lines(const struct inventory_hold_line *lines, uint32_t count,
                     struct inventory_outcome *out);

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

/* hold_create.c */
struct hold_plan;
struct hold_placed { /* where a line of the command goes */
    struct sku_row *sku;
    struct level_row *level; /* NULL: nothing was granted, or the line is remote */
    int64_t quantity;
    int64_t granted;
    uint32_t origin; /* the command's line */
    bool remote;
    struct kit_window window; /* of a preorder that is not split */
};
/* hold_window.c. Before the units are granted. */
struct kit_window kit_window_of(const struct level_row *level, struct slice channel,
                                int64_t units);
/* For each line of the command that is a kit, the window of its parts on this shard. NULL: it is no
 * preorder of a kit. The caller frees it. */
struct kit_window *kit_windows_new(const struct inventory_hold_create *command,
                                   const struct hold_placed *placed);
/* Narrows those of the home by the vote of a part. */
void kit_windows_hear(struct hold_row *hold, const struct inventory_hold_message *vote);
/* `windows` may be NULL. False: a part lapses before its kit is complete; refused in `out`. */
bool kit_windows_open(const struct kit_window *windows, uint32_t count,
                      struct inventory_outcome *out);
/* The same for a step that adds kits. Its `windows` are those of the parts, and are set as it is checked. */
bool kit_step_has_window(const struct order_step *step, uint32_t item);
void kit_step_vote(const struct order_step *step, struct inventory_hold_message *vote);
void kit_step_hear(const struct inventory *inventory, struct order_step *step,
                   const struct inventory_hold_message *vote);
bool kit_step_open(const struct order_step *step, struct inventory_outcome *out);
/* One for each line of the command, then the further pieces of split lines. */
static inline uint32_t hold_placed_count(const struct hold_placed *placed)
{
    uint32_t count = 0;
    while (placed[count].quantity > 0) {
        count++;
    }
    return count;
}
/* What may be granted at the level (NULL: nothing), with backorders or from stock alone. */
int64_t hold_room(const struct level_row *level,
                  const struct inventory_hold_create *command, bool backorders);
/* The same for a line that names no location. */
int64_t hold_room_unnamed(const struct level_row *level,
                          const struct inventory_hold_create *command, bool backorders);
/* hold_split.c: takes as much as it can of `requested` from several levels, and claims it.
 * Returns the number of pieces, each at another level. */
struct hold_piece {
    struct level_row *level;
    int64_t units;
};
uint32_t hold_split(const struct inventory *inventory, const struct sku_row *sku,
                    const struct inventory_hold_create *command, int64_t requested,
                    struct hold_piece pieces[INVENTORY_SPLIT_MAX]);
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
    /* Of a line; without `stock` no backorder is followed. */
    struct line_stock *stock;
    struct hold_row *hold;
    struct part_row *part;
    bool allow_backorder;
    bool fact; /* it has been sold, so safety stock and allotments do not make it wait */
    int64_t left; /* of the line, open after units of it have ended */
    /* FULFIL */
    bool deducted; /* from on_hand already, by another system */
    int64_t occurred_ms;
    struct inventory_trace trace;
};
/* Nothing, if there is no quantity. */
void hold_move(struct inventory *inventory, const struct hold_moved *moved,
               enum stock_reason reason);
/* hold_transition, which also moves the units, and tells watchers and participants. */
void hold_turn(struct inventory *inventory, struct hold_row *hold, enum hold_phase to,
               enum stock_reason reason);
bool hold_may_fulfil(struct hold_row *hold, struct inventory_outcome *out);
void hold_dirty(struct inventory *inventory, struct hold_row *hold);
/* What each call answers in each state. */
enum status hold_verdict(enum inventory_command_kind kind, enum hold_state state);

/* OK if it is HELD and nothing else is about to change it. */
enum status hold_verdict_held(const struct hold_row *hold);
/* The hold that a request names, after expiring what is due. NULL: refused in `out`. */
struct hold_row *hold_open(struct inventory *inventory, struct inventory_hold_id id,
                           struct slice owner, struct inventory_outcome *out);
/* Commits all but the `back` of each line. */
void hold_commit_sold(struct inventory *inventory, struct hold_row *hold);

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
 * the level meanwhile. `lent` begins as NULL. From feature level 2 on the replacing hold may
 * have them whatever else forbids it, so a reduction always succeeds. */
void hold_lend(const struct inventory *inventory, struct hold_lent **lent,
               const struct hold_moved *line, bool allow_backorder, struct arena *arena);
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
/* The state has changed: the next version goes to everybody. */
void hold_home_changed(struct inventory *inventory, struct hold_row *hold);
/* Have all other shards applied its state? */
bool hold_home_acked(const struct hold_row *hold);
/* That, and neither its creation nor a step is pending. */
bool hold_home_settled(const struct hold_row *hold);
/* It has just become settled; may free an aborted hold. */
void hold_home_settle(struct inventory *inventory, struct hold_row *hold);
struct hold_share *hold_home_share(const struct hold_row *hold, uint64_t sku_hash);
/* Gives the remote lines from `first` on their shares, and the hold a home if it has none. */
void hold_home_cover(struct inventory *inventory, struct hold_row *hold, uint32_t first,
                     int64_t request_ms);
/* One more share, which is up to date. */
void hold_home_add_share(struct inventory *inventory, struct hold_row *hold,
                         struct hold_share share, int64_t request_ms);
/* The request being applied, and how its outcome is remembered once it is decided. */
struct hold_waiter hold_home_asker(const struct inventory *inventory,
                                   enum inventory_command_kind kind);
void hold_home_remember(struct inventory *inventory, const struct hold_row *hold,
                        const struct hold_waiter *waiter,
                        const struct inventory_outcome *outcome);
/* The outcome that a vote carries. */
void hold_home_refusal(const struct inventory *inventory,
                       const struct inventory_hold_message *message,
                       struct inventory_outcome *out);
/* Takes over where a vote says that the share's lines are. */
void hold_home_place(struct inventory *inventory, struct hold_row *hold,
                     const struct hold_share *share,
                     const struct inventory_hold_message *message);
void hold_home_abort(struct inventory *inventory, struct hold_row *hold,
                     const struct inventory_outcome *why);
/* Not decided in time. */
void hold_home_overdue(struct inventory *inventory, struct hold_row *hold);
/* Remembers the outcome for every request that waits for the hold. */
void hold_home_tell(struct inventory *inventory, struct hold_row *hold,
                    const struct inventory_outcome *outcome);
void hold_home_take(struct inventory *inventory, enum inventory_command_kind kind,
                    const struct inventory_hold_message *message,
                    struct inventory_outcome *out);
/* The request being applied waits for the hold. OVERLOADED when too many do. */
enum status hold_home_wait(struct inventory *inventory, struct hold_row *hold,
                           enum inventory_command_kind kind);

/* hold_round.c */
/* Have its units left the shelf, as far as the home has heard? */
bool hold_line_fulfilled(const struct hold_row *hold, const struct hold_line_row *line);
/* FULFIL and CANCEL of a COMMITTED hold with remote lines. */
void hold_home_carry_out(struct inventory *inventory, enum inventory_command_kind kind,
                         struct hold_row *hold, struct inventory_outcome *out);
void hold_round_note_shortages(struct hold_home *home,
                               const struct inventory_hold_message *message);
/* Every share has responded to the round. */
void hold_round_over(struct inventory *inventory, struct hold_row *hold);

/* hold_receive.c. Whether the hold will be settled, with nothing more to send, once the replies
 * that this replica has received are applied. */
bool hold_replies_received(const struct hold_row *hold);
/* hold_part.c */
void hold_part_take(struct inventory *inventory, enum inventory_command_kind kind,
                    const struct inventory_hold_message *message, struct arena *arena,
                    struct inventory_outcome *out);
/* Commits what the message's lines name; without lines, all. */
void hold_part_commit(struct inventory *inventory, struct part_row *part,
                      const struct inventory_hold_message *message);
/* Adds a line whose units are in the level already; makes the part in `state` if need be. A line without
 * units is added only if the part lacks it. */
void hold_part_append(struct inventory *inventory,
                      const struct inventory_hold_message *message, enum hold_state state,
                      const struct part_line *line);
void hold_part_end_if_empty(struct inventory *inventory, struct part_row *part);
/* Ends the part that was to replace this one; its home has decided against it. */
void hold_part_refuse_borrower(struct inventory *inventory, struct part_row *part);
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
