# SPDX-License-Identifier: Apache-2.0
# Layer 1: consensus; pure, over the ground floor alone.
souk_library(souk_raft
  SOURCES change.c follower.c leader.c log.c look.c members.c message.c progress.c raft.c
          quiet.c read.c receive.c snapshot.c trace.c vote.c
  PUBLIC souk_base)
