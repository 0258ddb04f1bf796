/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One partition of an input as a source of Souk. Records go through it in rounds:
 *
 *     take ...  ->  send  ->  drain  ->  dead_letters  ->  checkpoint  ->  release
 *
 * Souk reports a failure again until the checkpoint, so no dead letter is lost. Functions that return false have
 * ended the task's attempt.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_PARTITION_H
#define SOUK_CLIENT_CLI_KAFKA_PARTITION_H

#include <pthread.h>

#include "client/cli/import/stream_kind.h"
#include "client/cli/kafka/handle.h"
#include "client/cli/kafka/level_clock.h"
#include "client/cli/kafka/record.h"
#include "client/cli/reader/file_reader.h"
#include "shard/base/identifier.h"

struct kafka_counts {
    uint64_t read;
    uint64_t applied;
    uint64_t duplicates;
    uint64_t superseded;
    uint64_t skipped;
    uint64_t rejected;
};

/* What the partitions of one input share. It lasts over all attempts, and must not move. */
struct kafka_input {
    struct kafka_task *task;
    const struct kafka_route *route;
    const struct stream_kind *kind;
    struct schema schema;
    struct import_rules rules;
    struct file_reader *reader;
    struct warnings warnings;
    struct arena arena; /* of the round's updates */
    struct buffer text;
    struct kafka_event_ids event_ids;
    struct level_clock clock;
    int64_t now_ms; /* the wall clock, when it was last read */
    enum kafka_cleanup cleanup;
    struct kafka_reading {
        struct kafka_partition *partition;
        rd_kafka_message_t *message;
        bool
            applied; /* Souk has the record; it is read for what it says about the next ones */
        bool unanswered; /* the lookup of its unit failed */
        bool
            needs_wide; /* it has several rows, and the partition is not numbered for that */
    } reading;
    pthread_mutex_t
        mutex; /* of `counts` and of records: acks come on the library's thread */
    struct kafka_counts counts;
    struct kafka_partition *partitions;
    int partition_count;
};

struct kafka_record {
    rd_kafka_message_t *message;
    char *reason; /* NULL: it is not rejected */
    char *why;
    char *items; /* the rejected ones, as "1,3"; NULL unless the record is a list */
    bool listed;
    bool optional;               /* a failure only counts as skipped */
    rd_kafka_resp_err_t refusal; /* of its dead letter */
};

struct kafka_partition {
    struct kafka_input *input;
    int32_t id;
    char source_id[IDENTIFIER_BYTES_MAX + 1];
    void *stream;
    int64_t position; /* checkpointed */
    int64_t end;      /* the offset at which it was last found to end; below 0: not yet */
    uint64_t stored;  /* the checkpointed sequence */
    uint64_t acked;   /* the acknowledged one; under the mutex */
    bool wide;        /* see start.h */
    int64_t
        narrow_until; /* the records below it were numbered narrowly before an unclean exit */
    bool transactional;       /* a transaction's marker was seen */
    rd_kafka_message_t *held; /* waits for the checkpoint that makes the numbering wide */
    int64_t next;             /* the offset after the last record that was taken */
    int64_t marked;           /* the offset after the record that `mark` is of */
    uint64_t mark;            /* see witness.h; 0: none */
    uint64_t witnessed_us;    /* when the log was last found to be the same */
    bool active;              /* it has delivered a record since */
    bool announces; /* the group is to get its position, although that has not moved */
    uint64_t
        deleted_key; /* a hash of the last record's key if that was a deletion; else 0 */
    bool additive; /* the last row was a delta or an event, which no later one replaces */
    struct kafka_record *records; /* of the round, as are the updates */
    size_t record_count, record_capacity;
    void *updates;
    uint64_t *sequences;
    struct souk_update_id *update_ids;
    size_t update_count, update_capacity, sequence_capacity, id_capacity;
    size_t sent_count, unsent_bytes;
};

/* input.c */
int64_t kafka_wall_ms(void);
/* False: a usage error has been reported. To be closed in any case. */
bool kafka_input_open(struct kafka_input *input, struct kafka_task *task,
                      const struct kafka_route *route);
void kafka_input_close(struct kafka_input *input);

/* Turns the partition's last record into updates, and leaves the outcome in input->reading. */
void kafka_input_read(struct kafka_partition *partition, rd_kafka_message_t *message,
                      bool applied);
/* Rejects the row of the round that has this sequence. The caller holds the mutex. */
void kafka_input_reject(struct kafka_partition *partition, uint64_t sequence,
                        const char *reason, const char *why);

/* partition.c */
/* `partition` is zeroed, and to be closed in any case. */
bool kafka_partition_open(struct kafka_partition *partition, struct kafka_input *input,
                          int32_t id);
void kafka_partition_close(struct kafka_partition *partition);

/* Takes the message. */
bool kafka_partition_take(struct kafka_partition *partition, rd_kafka_message_t *message);
/* Takes the message that was held, if there is one. */
bool kafka_partition_resume(struct kafka_partition *partition);
bool kafka_partition_send(struct kafka_partition *partition);
bool kafka_partition_drain(struct kafka_partition *partition);
bool kafka_partition_dead_letters(struct kafka_partition *partition,
                                  struct kafka_handle *producer);
/* After a round without records, moves past what ends the partition and is no record, such as a commit marker. */
bool kafka_partition_checkpoint(struct kafka_partition *partition);
void kafka_partition_release(struct kafka_partition *partition);
/* Whether its stream is still open. */
bool kafka_partition_check(struct kafka_partition *partition);

#endif
