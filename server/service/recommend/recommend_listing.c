/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_listing.h"

#include "server/service/call/service_private.h"

static Souk__V1__QueryCorrection *correction_reply(const struct stage_survey *survey,
                                                   const struct word_spelling *spelling,
                                                   struct reply *reply)
{
    const struct query_word *word = &survey->words->words[spelling->word];
    REPLY_BEGIN(reply, message, QueryCorrection, query_correction);
    message->word = reply_text(reply, slice_of(word->text, word->size));
    message->correction = reply_text(reply, spelling->text);
    return message;
}

void recommend_listing_reply(const struct recommend_flow *flow, struct reply *reply,
                             Souk__V1__RecommendResponse *answer)
{
    if (flow->listing.passes == 0) {
        return;
    }
    REPLY_EACH(reply, answer, corrections, flow->survey.correction_count,
               correction_reply(&flow->survey, &flow->survey.corrections[i], reply));
}
